package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Privileges;
import io.quorate.chaos.fault.UnwritableDirectory;
import io.quorate.chaos.load.FirstWrite;
import io.quorate.chaos.load.Load;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A folder of one node, or of all, takes no writes for a time. No process is restarted. */
@Tag(Tier.STORAGE)
class UnwritableDirectoryIT {
  private static final Duration FAULT = Duration.ofSeconds(Scale.of(3, 15));

  /** The promise is 10 s; the rest is for a machine that is busy with other things. */
  private static final Duration BOUND = Duration.ofSeconds(Scale.of(40, 10));

  @SuppressWarnings("ImmutableEnumChecker") // method references without state
  private enum Part {
    /** {@code raft-meta} can't be replaced; entries go on into the open segment of the log. */
    VOTE(node -> node.group().resolve("current"), false),
    LOG(node -> node.group().resolve("current"), true),
    STATE(node -> node.group().resolve("state"), true),
    EVERYTHING(ClusterNode::data, true);

    final Function<ClusterNode, Path> folder;
    final boolean files;

    Part(Function<ClusterNode, Path> folder, boolean files) {
      this.folder = folder;
      this.files = files;
    }
  }

  private record Cell(Part part, boolean underLoad, boolean all, boolean election) {}

  @Test
  void aNodeIsBackOnceItsFoldersTakeWritesAgain() throws Exception {
    Privileged.require("a folder that takes no writes", Privileges.missingForUnwritableFolders());
    Cluster.named("unwritable")
        .preset("lan")
        .set("state.flush_interval", "1s")
        .allowErrors(
            "ERROR RatisGroup the log cannot be written: ",
            "ERROR RatisGroup entry .* could not be applied: ",
            "ERROR RaftLog ",
            "ERROR SegmentedRaftLog",
            "ERROR LeaderElection .*: Failed, state=",
            "ERROR LifeCycle .* has failed ",
            "ERROR RaftStorageDirectory Failed to acquire lock on ",
            "ERROR RaftStorage Failed writing configuration to file:")
        .run(
            cluster -> {
              for (var cell : cells()) {
                strike(cluster, cell);
              }
            });
  }

  private static List<Cell> cells() {
    var all = new ArrayList<Cell>();
    for (var part : Part.values()) {
      for (var bits = 0; bits < 8; bits++) {
        all.add(new Cell(part, (bits & 1) > 0, (bits & 2) > 0, (bits & 4) > 0));
      }
    }
    var sample =
        List.of(
            new Cell(Part.VOTE, false, true, true),
            new Cell(Part.LOG, true, false, true),
            new Cell(Part.STATE, true, false, false),
            new Cell(Part.EVERYTHING, true, true, false));
    return Scale.isFull() ? all : sample;
  }

  private static void strike(Cluster cluster, Cell cell) throws Exception {
    var pids = cluster.nodes().stream().map(ClusterNode::pid).toList();
    var some = cell.underLoad() ? 50 : 0;
    try (var load = Load.start(cluster.client(), cell.underLoad() ? 2 : 0)) {
      load.awaitAcknowledged(some);
      Report.line("%s: first write after %d ms", cell, firstWriteAfter(cluster, cell).toMillis());
      cluster.awaitAllServing();
      load.awaitAcknowledged(some);
      load.stop();
      load.verify(cluster);
    }
    assertEquals(pids, cluster.nodes().stream().map(ClusterNode::pid).toList(), "no restart");
  }

  /** Counted from the moment in which the folders take writes again. */
  private static Duration firstWriteAfter(Cluster cluster, Cell cell) throws Exception {
    var leader = cluster.leader();
    var folders = new ArrayList<UnwritableDirectory>();
    try {
      for (var node : victims(cluster, cell)) {
        folders.add(make(cell.part(), node));
      }
      if (cell.election()) {
        leader.pause(); // until the others have gone on without it
      }
      Thread.sleep(FAULT);
      folders.forEach(UnwritableDirectory::close);
      return FirstWrite.after(System.nanoTime(), cluster.client(), BOUND);
    } finally {
      folders.forEach(UnwritableDirectory::close);
      if (leader.isPaused()) {
        leader.resume();
      }
    }
  }

  /** One: the leader, or a follower without which nobody can be elected. */
  private static List<ClusterNode> victims(Cluster cluster, Cell cell) {
    return cell.all()
        ? cluster.nodes()
        : List.of(cell.election() ? cluster.followers().getFirst() : cluster.leader());
  }

  private static UnwritableDirectory make(Part part, ClusterNode node) {
    return part.files
        ? UnwritableDirectory.make(part.folder.apply(node))
        : UnwritableDirectory.makeWithoutFiles(part.folder.apply(node));
  }
}
