package io.quorate.server.health;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.v1.HealthFault;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Role;
import io.quorate.status.FaultKind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the decisions of the follower b about its leader a, in the cluster {a, b, c}. */
class LeaderAssessmentTest {
  private static final Duration TIMEOUT = ofSeconds(1);
  private static final Membership VOTERS =
      new Membership(Set.of("a", "b", "c"), Set.of(), Set.of(), List.of());

  private final LeaderAssessment assessment = new LeaderAssessment("b", ofSeconds(10));
  private Set<String> prompt = Set.of("a", "b", "c");
  private List<HealthFault> own = List.of();
  private Duration linkTimeout = TIMEOUT;
  private long term = 1;
  private long nowNanos;

  private static HealthFault fault(FaultKind kind, int seconds) {
    return kind.fault("reason", ofSeconds(seconds));
  }

  private static HealthFault link(String peer) {
    return fault(FaultKind.PEER_LINK, 1).toBuilder().setPeerId(peer).build();
  }

  private Optional<LeadershipIntent> assess(HealthFault... reported) {
    var leadership = new Leadership(Role.FOLLOWER, term, "a", false);
    var status = NodeStatus.newBuilder().setTerm(term).setLeaderReady(true);
    nowNanos += TIMEOUT.toNanos();
    return assessment
        .findFault(
            leadership,
            status.addAllFaults(List.of(reported)).build(),
            own,
            TIMEOUT,
            linkTimeout,
            nowNanos)
        .flatMap(fault -> assessment.replacement(leadership, fault, VOTERS, prompt));
  }

  @Test
  void replacesALeaderOnlyIfAMajorityWithoutItIsPrompt() {
    assertEquals("unhealthy", assess(fault(FaultKind.COMMIT, 1)).orElseThrow().getTrigger());
    assertEquals("disk_stalled", assess(fault(FaultKind.DISK, 0)).orElseThrow().getTrigger());
    prompt = Set.of("a", "b");
    assertFalse(assess(fault(FaultKind.STUCK, 60)).isPresent());
  }

  @Test
  void keepsALeaderWhoseFaultAnotherLeaderWouldShare() {
    assertFalse(assess(fault(FaultKind.WRITE_QUORUM, 60), link("c")).isPresent());
  }

  @Test
  void waitsLongerForALeaderThatIsApplyingAnEntry() {
    assertFalse(assess(fault(FaultKind.APPLY, 9)).isPresent());
    assertTrue(assess(fault(FaultKind.APPLY, 10)).isPresent());
  }

  @Test
  void aLinkToTheLeaderCountsInEitherDirection() {
    assertTrue(assess(link("b")).isPresent());
    own = List.of(link("a"));
    assertEquals("b had reason", assess().orElseThrow().getReason());
  }

  @Test
  void lateHeartbeatsExcuseOnlyTheFaultsOfLinks() {
    linkTimeout = ofSeconds(4);
    own = List.of(link("a"));
    assertFalse(assess(link("b")).isPresent());
    assertEquals("reason", assess(fault(FaultKind.COMMIT, 1)).orElseThrow().getReason());
    own = List.of(link("a").toBuilder().setDurationMs(4_000).build());
    assertTrue(assess().isPresent());
  }

  @Test
  void waitsLongerAndLongerUntilALeaderHasWorked() {
    for (int seconds : List.of(1, 1, 30, 60, 120, 240, 480, 600, 600)) {
      term++;
      work(5);
      assertFalse(assess(fault(FaultKind.COMMIT, seconds - 1)).isPresent());
      assertTrue(assess(fault(FaultKind.COMMIT, seconds)).isPresent());
    }
    term++;
    work(11);
    assertTrue(assess(fault(FaultKind.COMMIT, 1)).isPresent());
  }

  private void work(int seconds) {
    for (int i = 0; i < seconds; i++) {
      assertFalse(assess().isPresent());
    }
  }
}
