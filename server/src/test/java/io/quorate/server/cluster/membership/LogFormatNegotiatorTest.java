package io.quorate.server.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.LogEntryVersions;
import io.quorate.server.raft.PeerAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Tests entry version negotiation on node a, the leader of a cluster with voters {a, b} and learner
 * c.
 */
class LogFormatNegotiatorTest {
  private static final int LATEST = 2;
  private static final PeerAddress B = FakeReplicator.peer("b");
  private static final PeerAddress C = FakeReplicator.peer("c");

  private final FakeReplicator raft =
      new FakeReplicator("a")
          .members(List.of(FakeReplicator.peer("a"), B), List.of(C))
          .lead(5)
          .caughtUp("b", "c");
  private final FakeNetwork network = new FakeNetwork();
  private final AtomicInteger applied = new AtomicInteger(1);
  private final LogEntryVersions versions = new LogEntryVersions(LATEST, applied::get);
  private final LogFormatNegotiator monitor =
      new LogFormatNegotiator(
          raft,
          new PeerHealth(
              raft, network, network, Identity::getDefaultInstance, Duration.ofSeconds(30)),
          versions);

  private void startNode(PeerAddress address, PeerAddress peer, int version) {
    var self = FakeNetwork.identity(peer).toBuilder().setEntryVersion(version);
    var reply = HelloReply.newBuilder().setSelf(self).build();
    network.onHello(address.grpc(), request -> reply);
  }

  @Test
  void usesTheCurrentVersionOnceAllMembersSupportIt() {
    assertEquals(1, versions.usable());
    startNode(B, B, LATEST);
    startNode(C, C, 1);
    monitor.poll();
    assertEquals(1, versions.usable(), "the learner supports only version 1");
    startNode(C, C, LATEST + 1);
    monitor.poll();
    assertEquals(LATEST, versions.usable());
    monitor.reset();
    assertEquals(1, versions.usable(), "the version is reset after losing leadership");
  }

  @Test
  void assumesThatAnUnresponsiveMemberIsOlder() {
    startNode(B, B, LATEST);
    monitor.poll();
    assertEquals(1, versions.usable(), "c does not respond");
    startNode(C, C, LATEST);
    raft.unresponsive("c");
    monitor.poll();
    assertEquals(1, versions.usable(), "c does not respond to appends");
    raft.caughtUp("c");
    startNode(C, FakeReplicator.peer("c2", "c"), LATEST);
    monitor.poll();
    assertEquals(1, versions.usable(), "a different node responds at the address of c");
  }

  @Test
  void usesAVersionThatIsAlreadyInTheLog() {
    applied.set(LATEST);
    monitor.poll();
    assertEquals(LATEST, versions.usable());
  }
}
