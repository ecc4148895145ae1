package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Bytes;
import io.quorate.server.config.TuningConstants;
import java.util.ArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a write counts as replicated once the follower has fsynced it, and not before. */
class AcknowledgedAppendsIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  private final AtomicInteger repliesToEntries = new AtomicInteger();

  /**
   * Runs with both a voting and a non-voting follower, because a non-voting replica's
   * acknowledgments also count toward the primary's write quorum.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aResentWriteIsNotAcknowledgedBeforeTheFollowerFsyncsIt(boolean voter) throws Exception {
    var cluster = start(voter, RaftMember.observer(this::countReplies));
    var leader = RaftMember.of(cluster.leader());
    var follower = RaftMember.of(cluster.followers().getFirst());
    var kv = cluster.client().kv().withTimeout(Cluster.TIMEOUT);
    kv.put("key", "old");
    follower.awaitCaughtUpWith(leader);

    try (var stall = follower.stallDisk()) {
      long before = leader.lastIndex();
      var write = kv.async().put(Bytes.utf8("key"), Bytes.utf8("new"));
      await().until(() -> leader.lastIndex() > before);
      repliesToEntries.set(0);

      // A new appender sends the last entry again, and repeats that until it is acknowledged. If a
      // background write has added an entry that the follower lacks, there is no reply.
      while (!write.isDone() && repliesToEntries.get() < 3) {
        long last = leader.lastIndex();
        await().until(() -> follower.lastIndex() >= last);
        leader.restartAppender();
        await()
            .until(
                () -> write.isDone() || repliesToEntries.get() >= 3 || leader.lastIndex() > last);
      }
      if (write.isDone()) {
        write.get(); // A failure of the write is not an acknowledgment.
        fail("the write was acknowledged, but is only on the leader's disk");
      }

      stall.end();
      write.get(30, TimeUnit.SECONDS);
    }
  }

  /** The leader appends nothing more while its entries in flight are unacknowledged. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void writesCompleteAfterBrokenConnectionsHaveLostTheirAcknowledgments(boolean voter)
      throws Exception {
    var losses = new AcknowledgmentLosses();
    var cluster = start(voter, losses);
    var kv = cluster.client().kv().withTimeout(Cluster.TIMEOUT);
    kv.put("key", "old");

    losses.remaining.set(TuningConstants.ENTRIES_IN_FLIGHT);
    var writes = new ArrayList<Future<?>>();
    for (int i = TuningConstants.ENTRIES_IN_FLIGHT; i > 0; i--) {
      int before = i;
      writes.add(kv.async().put(Bytes.utf8("key"), Bytes.utf8("new")));
      await().until(() -> losses.remaining.get() < before);
    }

    for (var write : writes) write.get(30, TimeUnit.SECONDS);
  }

  /** Fails a follower's stream in place of each of its next acknowledgments of entries. */
  private static final class AcknowledgmentLosses implements ServerInterceptor {
    final AtomicInteger remaining = new AtomicInteger();

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      var lossy =
          new SimpleForwardingServerCall<>(call) {
            private boolean broken;

            @Override
            public void sendMessage(R message) {
              if (broken) return;
              broken =
                  message instanceof AppendEntriesReplyProto reply
                      && !reply.getIsHearbeat()
                      && reply.getResult() == AppendResult.SUCCESS
                      && remaining.getAndDecrement() > 0;
              if (broken) {
                close(Status.UNAVAILABLE, new Metadata());
              } else {
                super.sendMessage(message);
              }
            }
          };
      return next.startCall(lossy, headers);
    }
  }

  private Cluster start(boolean voter, ServerInterceptor interceptor) {
    var builder = Cluster.named("acknowledged-appends").inProcess().nodes(2);
    builder.beforeStart(it -> it.nodes().forEach(node -> node.intercept(interceptor)));
    return clusters.start(voter ? builder : builder.primary("sync"));
  }

  private void countReplies(Object message) {
    if (message instanceof AppendEntriesReplyProto reply && !reply.getIsHearbeat()) {
      repliesToEntries.incrementAndGet();
    }
  }
}
