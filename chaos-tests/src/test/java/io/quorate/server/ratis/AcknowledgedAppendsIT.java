package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Bytes;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a write counts as replicated only once the follower has fsynced it. */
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
    var builder = Cluster.named("acknowledged-appends").inProcess().nodes(2);
    var observer = RaftMember.observer(this::countReplies);
    builder.beforeStart(it -> it.nodes().forEach(node -> node.intercept(observer)));
    var cluster = clusters.start(voter ? builder : builder.primary("sync"));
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

  private void countReplies(Object message) {
    if (message instanceof AppendEntriesReplyProto reply && !reply.getIsHearbeat()) {
      repliesToEntries.incrementAndGet();
    }
  }
}
