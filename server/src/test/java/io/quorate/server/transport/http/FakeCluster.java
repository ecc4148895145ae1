package io.quorate.server.transport.http;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.server.api.ClusterApi;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;

/** A cluster that has a status, and offers nothing else. */
final class FakeCluster {
  private FakeCluster() {}

  static ClusterApi of(ClusterStatus status) {
    return (ClusterApi)
        Proxy.newProxyInstance(
            ClusterApi.class.getClassLoader(),
            new Class<?>[] {ClusterApi.class},
            (proxy, method, arguments) -> {
              if (!method.getName().equals("status")) {
                throw new AssertionError(method + " is not expected");
              }
              return CompletableFuture.completedFuture(status);
            });
  }
}
