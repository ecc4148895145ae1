package io.quorate.server.ratis;

import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a member that is not among the new voters from getting ahead of them. Until the leader's
 * configuration is final and committed, such a member receives only entries that a majority of the
 * new voters has stored.
 *
 * <p>Contrary to section 4.2.2 of the Raft dissertation, Ratis 3.3.1 does not let a voter campaign
 * once it has the entry that removes or demotes it. If it had the longest log, it would also deny
 * the vote that the others need. See "Joining and leaving" in {@code
 * docs/development/design/membership.md}.
 *
 * @param matchIndex the last index that a voter, including the leader, has fsynced
 */
record ReplicationLimit(
    RaftPeerId follower,
    Supplier<RaftConfiguration> configuration,
    LongSupplier commitIndex,
    ToLongFunction<RaftPeerId> matchIndex) {

  /** Returns the last index that the follower may receive now. */
  long index() {
    return index(configuration.get());
  }

  private long index(RaftConfiguration current) {
    long committed = commitIndex.getAsLong();
    if ((current.getPreviousPeers().isEmpty() && current.getLogEntryIndex() <= committed)
        || current.getCurrentPeers().stream().anyMatch(voter -> voter.getId().equals(follower))) {
      return Long.MAX_VALUE;
    }
    long[] stored =
        current.getCurrentPeers().stream()
            .mapToLong(voter -> matchIndex.applyAsLong(voter.getId()))
            .sorted()
            .toArray();
    long onMajority = stored[(stored.length - 1) / 2];
    // Entries of earlier terms can be replaced even on a majority (section 3.6.2). A leader's
    // configuration entry is always of its own term.
    return onMajority < current.getLogEntryIndex() ? committed : Math.max(committed, onMajority);
  }

  /** Returns the request without the entries that must wait, or null if all of them must. */
  @Nullable AppendEntriesRequestProto apply(AppendEntriesRequestProto request) {
    RaftConfiguration current = configuration.get();
    long limit = index(current);
    List<LogEntryProto> entries = request.getEntriesList();
    for (int i = 0; i < entries.size(); i++) {
      LogEntryProto entry = entries.get(i);
      // Ratis appends a configuration entry just before it adopts that configuration.
      if (entry.getIndex() > limit
          || (entry.hasConfigurationEntry() && entry.getIndex() > current.getLogEntryIndex())) {
        return i == 0
            ? null
            : request.toBuilder().clearEntries().addAllEntries(entries.subList(0, i)).build();
      }
    }
    return request;
  }
}
