package io.quorate.server.shipping;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.status.MirrorReports;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MirrorTrackerTest {
  private final AtomicLong nanos = new AtomicLong();
  private final RetentionHolds holds = new RetentionHolds(nanos::get);
  private final MirrorTracker tracker = new MirrorTracker(holds, nanos::get);

  private static MirrorStatus mirror(String name, long index) {
    return MirrorStatus.newBuilder()
        .setNodeId(name)
        .setName(name)
        .setAddress(name + ":7400")
        .setState("following")
        .setAppliedIndex(index)
        .setStalenessMs(100)
        .build();
  }

  private List<String> states() {
    return tracker.mirrors().stream().map(it -> it.getName() + " " + it.getState()).toList();
  }

  @Test
  void aSilentMirrorAndItsDescendantsAreUnreachableForTenMinutes() {
    tracker.onProgress(mirror("m1", 9), List.of(mirror("m2", 7)));
    assertEquals(List.of("m1 following", "m2 following"), states());
    nanos.addAndGet(MirrorTracker.SILENCE.toNanos());
    assertEquals(List.of("m1 unreachable", "m2 unreachable"), states());
    assertEquals(3_100, tracker.mirrors().getLast().getStalenessMs());
    assertEquals(OptionalLong.of(7), holds.minIndex());
    nanos.addAndGet(RetentionHolds.EXPIRY.toNanos());
    assertEquals(List.of(), states());
    assertEquals(OptionalLong.empty(), holds.minIndex());
  }

  @Test
  void aFormerUpstreamDoesNotOverrideANewerReport() {
    tracker.onProgress(mirror("m2", 9), List.of());
    tracker.onProgress(
        mirror("m1", 9), List.of(mirror("m2", 3).toBuilder().setState("unreachable").build()));
    assertEquals(List.of("m1 following", "m2 following"), states());
    assertEquals(OptionalLong.of(9), holds.minIndex());
  }

  @Test
  void forgetsAMirrorThatFollowsAnotherMember() {
    var changes = new AtomicInteger();
    tracker.onTopologyChange(changes::incrementAndGet);
    tracker.onProgress(mirror("m1", 9), List.of());
    tracker.onDisconnected("m1");
    tracker.onReportedElsewhere(List.of(mirror("m1", 12)));
    tracker.onReportedElsewhere(List.of(mirror("m1", 15)));
    assertEquals(List.of(), states());
    assertEquals(OptionalLong.empty(), holds.minIndex());
    assertEquals(List.of("m1"), tracker.topology().stream().map(TopologyNode::getName).toList());
    assertEquals(1, changes.get());
  }

  @Test
  void keepsTheHoldOfADownloadThatAnotherMemberAlsoReports() {
    tracker.onDownload("m1", 5);
    tracker.onReportedElsewhere(List.of(mirror("m1", 0).toBuilder().setState("syncing").build()));
    assertEquals(OptionalLong.of(5), holds.minIndex());
  }

  @Test
  void aWipedMirrorReplacesItsFormerIdentity() {
    tracker.onProgress(mirror("m1", 9), List.of());
    tracker.onDisconnected("m1");
    tracker.onFullSyncNeeded(mirror("m1", 0).toBuilder().setNodeId("new").build(), "no data");
    assertEquals(List.of("m1 syncing"), states());
  }

  @Test
  void listsALimitedNumberOfMirrorsAndPrefersDirectOnes() {
    tracker.onProgress(
        mirror("a", 1), IntStream.range(0, 1000).mapToObj(i -> mirror("leaf" + i, 1)).toList());
    tracker.onProgress(mirror("b", 1), List.of());
    assertEquals(MirrorTracker.MAX_MIRRORS, states().size());
    assertEquals(List.of("a following", "b following"), states().subList(0, 2));
  }

  @Test
  void warnsAboutStaleMirrors() {
    assertEquals(Optional.empty(), MirrorReports.warning(mirror("m1", 1)));
    assertEquals(
        Optional.of("mirror m1 is stale: its data is up to 42 s old"),
        MirrorReports.warning(mirror("m1", 1).toBuilder().setStalenessMs(42_000).build()));
  }

  @Test
  void lagIsTheAgeOfTheOldestUnconfirmedEntry() {
    var times = new TailStream.AppliedTimes(10);
    times.onApplied(12, 1_000_000);
    times.onApplied(15, 4_000_000);
    assertEquals(OptionalLong.empty(), times.lagMs(9, 10_000_000));
    assertEquals(OptionalLong.of(9), times.lagMs(11, 10_000_000));
    assertEquals(OptionalLong.of(6), times.lagMs(12, 10_000_000));
    assertEquals(OptionalLong.of(0), times.lagMs(15, 10_000_000));
  }
}
