package io.quorate.server.ratis;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.log.OfflineLogEditor;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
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
   * Rewrites Ratis' two metadata files for a promotion. The voters become those of the new epoch
   * (only the new primary, unless the members elect their leader), and the stored term is raised
   * above all terms that earlier primaries used. The log must be closed.
   *
   * @param logDirectory the log directory; its entries are not modified
   * @param end the last position of the log or of the state machine
   * @param isFirstPrimary whether this node is the one being promoted
   */
  public static void prepare(
      Path logDirectory, GroupSpec next, TermIndex end, boolean isFirstPrimary) throws IOException {
    writeConfiguration(
        logDirectory, next, end, isFirstPrimary || endsInConfiguration(logDirectory));
    DurableFiles.replace(logDirectory.resolve("raft-meta"), metadataWithoutVote(next));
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

  /**
   * Writes {@code raft-meta.conf}, which lists the voters and learners of the next epoch.
   *
   * @param startsAfterEnd true if the configuration takes effect at the entry after {@code end},
   *     false if at {@code end} itself; Ratis does not accept a second configuration at an index
   *     for which the log already has one
   */
  static void writeConfiguration(
      Path logDirectory, GroupSpec next, TermIndex end, boolean startsAfterEnd) throws IOException {
    // Choose the log index of the new Raft configuration. Ratis uses the configuration with the
    // highest index, and discards any at or above the index of the first entry that it receives.
    // That is harmless, because the new primary's first entry contains the same configuration.
    long index = Math.max(0, startsAfterEnd ? end.index() + 1 : end.index());
    // Every configuration of the new primary must replace this one, even if a snapshot has already
    // moved the end of the log into the new epoch.
    long term = Math.min(end.term(), next.termBefore());
    DurableFiles.replace(
        logDirectory.resolve("raft-meta.conf"),
        configuration(next, new TermIndex(term, index)).toByteArray());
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

  private static boolean endsInConfiguration(Path logDirectory) throws IOException {
    return OfflineLogEditor.last(logDirectory)
        .filter(LogEntryProto::hasConfigurationEntry)
        .isPresent();
  }

  /**
   * Returns a copy of the group specification that also includes any members listed only in Ratis'
   * stored configuration. Ratis stores no node names, so these members are named after their
   * addresses.
   */
  public static GroupSpec withMembers(Path logDirectory, GroupSpec group) throws IOException {
    RaftConfigurationProto stored =
        OfflineLogEditor.committedConfiguration(logDirectory)
            .map(LogEntryProto::getConfigurationEntry)
            .orElse(RaftConfigurationProto.getDefaultInstance());
    return group.with(
        Stream.concat(
                group.peers().stream(),
                Stream.concat(stored.getPeersList().stream(), stored.getListenersList().stream())
                    .filter(peer -> group.peer(peer.getId().toStringUtf8()).isEmpty())
                    .map(EpochLogMigration::member))
            .toList());
  }

  private static GroupSpec.Member member(RaftPeerProto peer) {
    String grpc = peer.getClientAddress();
    return new GroupSpec.Member(
        peer.getId().toStringUtf8(), grpc, grpc, peer.getAddress(), "", false);
  }

  /**
   * Returns the voters according to Ratis' configuration file and log: one set normally, two during
   * a joint consensus change, and none if the group has never been opened.
   */
  public static List<Set<String>> voters(Path logDirectory) throws IOException {
    return OfflineLogEditor.configuration(logDirectory)
        .map(
            found ->
                Stream.of(found.getOldPeersList(), found.getPeersList())
                    .filter(peers -> !peers.isEmpty())
                    .map(
                        peers ->
                            peers.stream()
                                .map(peer -> peer.getId().toStringUtf8())
                                .collect(Collectors.toUnmodifiableSet()))
                    .toList())
        .orElse(List.of());
  }

  private static byte[] metadataWithoutVote(GroupSpec next) {
    return ("term=" + next.termBefore() + "\nvotedFor=\n").getBytes(StandardCharsets.ISO_8859_1);
  }
}
