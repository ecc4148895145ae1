package io.quorate.server.replication.consistency;

import com.google.common.hash.Hashing;
import io.quorate.cluster.AppliedConfiguration;
import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.ConfigurationAt;
import io.quorate.proto.v1.MemberIssue;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import io.quorate.server.storage.state.LocalState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects, on the leader, members whose committed Raft configuration differs from the leader's at
 * the same log index. Such a member may count majorities among the wrong voters. No node halts,
 * because the comparison cannot tell which of the two is wrong. Thread-safe, and never blocks.
 *
 * <p>A node's configuration holds from the index of its entry up to the node's applied index. Two
 * nodes are compared only if these ranges overlap, so lag alone never causes a mismatch.
 */
public final class ConfigurationChecker {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigurationChecker.class);

  private final Replicator replicator;
  private final LocalState state;

  /** The mismatch in each member's latest report, by peer ID. */
  private final Map<String, Mismatch> mismatches = new ConcurrentHashMap<>();

  private record Mismatch(long leaderTerm, MemberIssue issue) {}

  public ConfigurationChecker(Replicator replicator, LocalState state) {
    this.replicator = replicator;
    this.state = state;
  }

  /** Returns this node's applied configuration, or empty while its state is closed. */
  public Optional<ConfigurationAt> report() {
    return state.query(ConfigurationChecker::read);
  }

  private static ConfigurationAt read(Engine engine) {
    // Read the position first. In the other order, a concurrent membership change could make an
    // old configuration appear to hold at an index after its successor's.
    TermIndex applied = engine.applied();
    Optional<AppliedConfiguration> configuration = engine.configuration();
    TermIndex entry = configuration.map(AppliedConfiguration::position).orElse(TermIndex.NONE);
    return ConfigurationAt.newBuilder()
        .setEpoch(TermHistory.epochOf(Math.max(applied.term(), entry.term())))
        .setAppliedIndex(Math.max(applied.index(), entry.index()))
        .setEntryTerm(entry.term())
        .setEntryIndex(entry.index())
        .setMembersHash(configuration.map(ConfigurationChecker::hash).orElse(0L))
        .build();
  }

  private static long hash(AppliedConfiguration configuration) {
    return Hashing.farmHashFingerprint64().hashBytes(configuration.members().array()).asLong();
  }

  /** Compares a member's {@link #report} with this node's, if this node is the leader. */
  public void onReport(String member, ConfigurationAt reported) {
    Leadership leadership = replicator.leadership();
    ConfigurationAt own = report().orElse(null);
    if (!leadership.isLeader() || own == null) {
      return;
    }
    if (!conflicts(own, reported) || !isMember(member)) {
      mismatches.remove(member);
      return;
    }
    String reason = describe(member, own, reported);
    var mismatch =
        new Mismatch(
            leadership.term(),
            MemberIssue.newBuilder().setPeerId(member).setReason(reason).build());
    if (!mismatch.equals(mismatches.put(member, mismatch))) {
      LOG.error("{}", reason);
    }
  }

  private static boolean conflicts(ConfigurationAt a, ConfigurationAt b) {
    // In different epochs, the same index may refer to different entries.
    boolean comparable =
        a.getEpoch() == b.getEpoch()
            && a.getEntryIndex() <= b.getAppliedIndex()
            && b.getEntryIndex() <= a.getAppliedIndex();
    return comparable
        && (a.getEntryIndex() != b.getEntryIndex()
            || a.getEntryTerm() != b.getEntryTerm()
            || a.getMembersHash() != b.getMembersHash());
  }

  private String describe(String member, ConfigurationAt own, ConfigurationAt reported) {
    return "the Raft configuration of %1$s differs from that of the leader %2$s at log index %3$d, so they may disagree about the voters; run `quorate debug bundle` for a bug report. If no other member differs, run `quorate node resync %1$s`; otherwise the leader may be wrong, so see \"Raft configuration mismatch\" in docs/runbooks/nodes.md"
        .formatted(
            replicator.membership().nameOf(member),
            replicator.membership().nameOf(replicator.self()),
            Math.max(own.getEntryIndex(), reported.getEntryIndex()));
  }

  /**
   * Returns the members whose configuration differs, or an empty list unless this node is the
   * leader. Reports from earlier terms and from unresponsive members are stale, and do not count.
   */
  public List<MemberIssue> mismatches() {
    Leadership leadership = replicator.leadership();
    return mismatches.values().stream()
        .filter(mismatch -> leadership.isLeader() && mismatch.leaderTerm() == leadership.term())
        .map(Mismatch::issue)
        .filter(issue -> isMember(issue.getPeerId()) && replicator.isResponsive(issue.getPeerId()))
        .sorted(Comparator.comparing(MemberIssue::getReason))
        .toList();
  }

  private boolean isMember(String id) {
    return replicator.otherMemberIds().contains(id);
  }
}
