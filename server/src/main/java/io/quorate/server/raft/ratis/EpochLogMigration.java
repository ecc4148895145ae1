package io.quorate.server.raft.ratis;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ratis.log.LoggedEntries;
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

/** Makes the log of an epoch that has ended that of the next one. */
public final class EpochLogMigration {
  private static final int SEGMENT_BYTES = 1 << 20;

  private EpochLogMigration() {}

  /**
   * Writes Ratis' own two files beside the log, which is not open: the founder has the only vote,
   * and terms go on where no earlier epoch can have been.
   *
   * @param current the folder of the log, whose entries stay as they are
   * @param end where log or state end
   * @param founds whether this node is the founder
   */
  public static void prepare(Path current, GroupSpec next, TermIndex end, boolean founds)
      throws IOException {
    configure(current, next, end, founds || endsInConfiguration(current));
    DurableFiles.replace(current.resolve("raft-meta"), notVoted(next));
  }

  /**
   * Begins the log of an epoch that goes on from an earlier state, with an entry that no log of
   * before has: who has it counts as further than who has only what the epoch gave up. The same on
   * all members.
   *
   * @param current the folder of the log, which has no entries
   * @param end the last entry of that state
   */
  public static void begin(Path current, GroupSpec next, TermIndex end) throws IOException {
    Path segment = current.resolve("log_inprogress_" + (end.index() + 1));
    try (var out =
        new SegmentedRaftLogOutputStream(
            segment.toFile(), false, SEGMENT_BYTES, 0, ByteBuffer.allocateDirect(SEGMENT_BYTES))) {
      out.write(configuration(next, new TermIndex(next.termBefore(), end.index() + 1)));
    }
    DurableFiles.sync(segment);
    DurableFiles.sync(current);
  }

  /**
   * The first of the two: who is a member, and has a vote.
   *
   * @param isNext whether it counts from the entry after the end, else from the end: Ratis takes no
   *     second configuration for one that the log has
   */
  static void configure(Path current, GroupSpec next, TermIndex end, boolean isNext)
      throws IOException {
    // Ratis takes the configuration with the highest index, and forgets those at or above the first
    // entry that it is sent. The founder's next entry says the same as this.
    long index = Math.max(0, isNext ? end.index() + 1 : end.index());
    DurableFiles.replace(
        current.resolve("raft-meta.conf"),
        configuration(next, new TermIndex(end.term(), index)).toByteArray());
  }

  private static LogEntryProto configuration(GroupSpec next, TermIndex position) {
    RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
    RaftPeers.of(next.voters(), List.of()).stream()
        .map(RaftPeer::getRaftPeerProto)
        .forEach(members::addPeers);
    RaftPeers.of(List.of(), next.learners()).stream()
        .map(RaftPeer::getRaftPeerProto)
        .forEach(members::addListeners);
    return LogEntryProto.newBuilder()
        .setTerm(position.term())
        .setIndex(position.index())
        .setConfigurationEntry(members)
        .build();
  }

  private static boolean endsInConfiguration(Path current) throws IOException {
    return LoggedEntries.last(current).filter(LogEntryProto::hasConfigurationEntry).isPresent();
  }

  /** With the members that Ratis' file has beside those of the group, named by their addresses. */
  public static GroupSpec withMembers(Path current, GroupSpec group) throws IOException {
    RaftConfigurationProto known =
        LoggedEntries.committedConfiguration(current)
            .map(LogEntryProto::getConfigurationEntry)
            .orElse(RaftConfigurationProto.getDefaultInstance());
    return group.with(
        Stream.concat(
                group.peers().stream(),
                Stream.concat(known.getPeersList().stream(), known.getListenersList().stream())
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
   * Who has a vote, as Ratis' file and the log say: one set, or two while they change; none when
   * the group was never open.
   */
  public static List<Set<String>> voters(Path current) throws IOException {
    return LoggedEntries.configuration(current)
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

  private static byte[] notVoted(GroupSpec next) {
    return ("term=" + next.termBefore() + "\nvotedFor=\n").getBytes(StandardCharsets.ISO_8859_1);
  }
}
