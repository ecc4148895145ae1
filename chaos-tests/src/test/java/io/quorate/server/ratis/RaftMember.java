package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.server.node.NodeGroups;
import io.quorate.server.node.group.RatisGroups;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.workaround.PrivateField;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.segmented.LogBarrier;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.CodeInjectionForTesting;

/** The Raft layer of a running node in an in-process cluster. */
record RaftMember(String name, RatisGroup group) {
  /** Blocks until the node has opened its group. */
  static RaftMember of(ClusterNode node) {
    var group = await().until(() -> NodeGroups.of(node.server()), Optional::isPresent);
    return new RaftMember(node.name(), RatisGroups.of(group.orElseThrow()));
  }

  /** Adds a learner, and blocks until it is ready. */
  static RaftMember addLearner(Cluster cluster, String name, Object... interceptors) {
    var node = cluster.addNode(name, "node.role=learner");
    List.of(interceptors).forEach(node::intercept);
    cluster.start(name);
    return of(node);
  }

  /**
   * Returns an interceptor that reports the Raft requests that a node receives, and its replies.
   */
  static ServerInterceptor observer(Consumer<Object> messages) {
    return new ServerInterceptor() {
      @Override
      public <Q, R> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        var replies =
            new SimpleForwardingServerCall<>(call) {
              @Override
              public void sendMessage(R reply) {
                messages.accept(reply);
                super.sendMessage(reply);
              }
            };
        return new SimpleForwardingServerCallListener<>(next.startCall(replies, headers)) {
          @Override
          public void onMessage(Q request) {
            messages.accept(request);
            super.onMessage(request);
          }
        };
      }
    };
  }

  RaftServer.Division division() {
    return Objects.requireNonNull(group.division().current());
  }

  PeerAddress address() {
    return group.membership().peer(group.self()).orElseThrow();
  }

  long lastIndex() {
    return group.division().lastIndex();
  }

  long appliedIndex() {
    return group.callbacks().local().state().applied().index();
  }

  /** Proposes an entry that changes no data. */
  CompletableFuture<CommittedEntry> write() {
    return group.propose(new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop()))));
  }

  /** Blocks until this member has applied all entries that the leader has now. */
  void awaitCaughtUpWith(RaftMember leader) {
    long index = leader.lastIndex();
    await().until(() -> appliedIndex() >= index);
  }

  /** Returns this leader's only appender. */
  LogAppender appender() throws ReflectiveOperationException {
    Object role = PrivateField.ROLE.get(division());
    var getter = role.getClass().getSuperclass().getDeclaredMethod("getLeaderStateNonNull");
    getter.setAccessible(true);
    return (LogAppender)
        ((Iterable<?>) PrivateField.APPENDERS.get(getter.invoke(role))).iterator().next();
  }

  /** Makes this leader's only appender fail, and blocks until Ratis has replaced it. */
  void restartAppender() throws Exception {
    var failed = new CompletableFuture<Thread>();
    CodeInjectionForTesting.put(
        GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
        (_, _, _) -> {
          var thread = Thread.currentThread();
          if (isAppender(thread) && failed.complete(thread)) {
            throw new IllegalStateException("injected appender failure");
          }
          return false;
        });
    try {
      assertTrue(failed.get(30, TimeUnit.SECONDS).join(Cluster.TIMEOUT));
    } finally {
      CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
    }
  }

  boolean isAppender(Thread thread) {
    return thread.getName().startsWith(group.self() + "@")
        && thread.getName().endsWith("LogAppenderDaemon");
  }

  /** Blocks the log writer, once it has written the current entries, until the stall ends. */
  Stall stallDisk() {
    var stall = new Stall();
    LogBarrier.offer(division().getRaftLog(), stall.ended::join);
    return stall;
  }

  static final class Stall implements AutoCloseable {
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    void end() {
      ended.complete(null);
    }

    @Override
    public void close() {
      end();
    }
  }
}
