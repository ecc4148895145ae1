package io.quorate.server.http;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.server.api.ClusterApi;
import io.quorate.status.ClusterStatusSummarizer;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;

/** Creates a fake cluster API that returns a fixed status and fails on any other call. */
final class FakeCluster {
  private FakeCluster() {}

  static ClusterApi of(ClusterStatus status) {
    return (ClusterApi)
        Proxy.newProxyInstance(
            ClusterApi.class.getClassLoader(),
            new Class<?>[] {ClusterApi.class},
            (proxy, method, arguments) -> {
              if (!method.getName().equals("status")) {
                throw new AssertionError("unexpected call to " + method);
              }
              return CompletableFuture.completedFuture(
                  ClusterStatusSummarizer.addTo(status.toBuilder()).build());
            });
  }
}
