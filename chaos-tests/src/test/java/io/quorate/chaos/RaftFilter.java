package io.quorate.chaos;

import io.quorate.chaos.cluster.ClusterBuilder;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/** Injects faults into the Raft traffic of an in-process cluster. */
final class RaftFilter {
  private RaftFilter() {}

  /** Makes every node fail the incoming Raft calls with a request that the predicate rejects. */
  static ClusterBuilder.Body accepting(Predicate<Object> accepts) {
    var filter =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
              private boolean failed;

              @Override
              public void onMessage(Q message) {
                if (failed) return;
                failed = !accepts.test(message);
                if (failed) call.close(Status.UNAVAILABLE, new Metadata());
                else super.onMessage(message);
              }
            };
          }
        };
    return cluster -> cluster.nodes().forEach(node -> node.intercept(filter));
  }
}
