package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.log.LogSegmentFile;
import io.quorate.server.ratis.log.OfflineLogEditor;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;

/**
 * Rewrites Ratis' files after a promotion, so that the existing Raft log can be reused under the
 * new primary.
 */
public final class EpochLogMigration {
  private static final int SEGMENT_BYTES = 1 << 20;

  private EpochLogMigration() {}

  /**
   * Completes the migration to an epoch, by raising the stored term above all terms that earlier
   * primaries used. The log must be closed.
   */
  public static void finish(Path logDirectory, GroupSpec next) throws IOException {
    DurableFiles.replace(
        logDirectory.resolve("raft-meta"),
        ("term=" + next.termBefore() + "\nvotedFor=\n").getBytes(StandardCharsets.ISO_8859_1));
  }

  /**
   * Creates a new Raft log after the cluster has been rolled back to an earlier state, such as a
   * backup. The log's first entry is identical on all members and appears in no earlier log. A
   * member that has this entry therefore counts as more up to date than one that has only
   * rolled-back entries.
   *
   * @param logDirectory the log directory, which must contain no entries
   * @param end the position of the last entry applied to the earlier state
   */
  public static void startLog(Path logDirectory, GroupSpec next, TermIndex end) throws IOException {
    Path segment = logDirectory.resolve("log_inprogress_" + (end.index() + 1));
    try (var out =
        new SegmentedRaftLogOutputStream(
            segment.toFile(), false, SEGMENT_BYTES, 0, ByteBuffer.allocateDirect(SEGMENT_BYTES))) {
      out.write(configuration(next, new TermIndex(next.termBefore(), end.index() + 1)));
    }
    DurableFiles.sync(segment);
    DurableFiles.sync(logDirectory);
  }

  private static LogEntryProto configuration(GroupSpec next, TermIndex position) {
    RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
    RaftPeerConverter.of(next.voters(), List.of()).stream()
        .map(RaftPeer::getRaftPeerProto)
        .forEach(members::addPeers);
    RaftPeerConverter.of(List.of(), next.learners()).stream()
        .map(RaftPeer::getRaftPeerProto)
        .forEach(members::addListeners);
    return LogEntryProto.newBuilder()
        .setTerm(position.term())
        .setIndex(position.index())
        .setConfigurationEntry(members)
        .build();
  }

  /**
   * Returns a copy of the group specification that also includes any members listed only in the
   * newest log segment, because {@code node.json} records a new member a second later. Ratis stores
   * no node names, so these members are named after their addresses.
   */
  public static GroupSpec withMembers(Path logDirectory, GroupSpec group) {
    RaftConfigurationProto stored = recentConfiguration(logDirectory);
    return group.with(
        Stream.concat(
                group.peers().stream(),
                Stream.concat(stored.getPeersList().stream(), stored.getListenersList().stream())
                    .filter(peer -> group.peer(peer.getId().toStringUtf8()).isEmpty())
                    .map(EpochLogMigration::member))
            .toList());
  }

  private static RaftConfigurationProto recentConfiguration(Path logDirectory) {
    try {
      List<LogSegmentFile> segments = LogSegmentFile.scan(logDirectory);
      long start = segments.isEmpty() ? 0 : segments.getLast().start();
      return OfflineLogEditor.lastConfigurationAfter(logDirectory, start - 1)
          .orElse(LogEntryProto.getDefaultInstance())
          .getConfigurationEntry();
    } catch (IOException e) {
      // The log may not have been repaired yet, in which case its recovery reports any damage.
      // Another thread may also be renaming or deleting the segment as it enters an epoch.
      return RaftConfigurationProto.getDefaultInstance();
    }
  }

  private static GroupSpec.Member member(RaftPeerProto peer) {
    String grpc = peer.getClientAddress();
    return new GroupSpec.Member(
        peer.getId().toStringUtf8(), grpc, grpc, peer.getAddress(), "", false);
  }

  /**
   * Returns the voters that a member in the given epoch has once it opens its state and log: two
   * sets during a joint consensus change, and otherwise one.
   */
  public static List<Set<String>> voters(Path logDirectory, Engine state, GroupSpec group)
      throws IOException {
    Optional<LogEntryProto> unapplied =
        OfflineLogEditor.matches(logDirectory, state.applied())
            ? OfflineLogEditor.lastConfigurationAfter(logDirectory, state.applied().index())
            : Optional.empty();
    return RaftPeerConverter.membership(
            RaftPeerConverter.epoch(group).derive(state, unapplied), Map.of())
        .voterSets();
  }
}
