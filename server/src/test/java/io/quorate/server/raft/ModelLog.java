package io.quorate.server.raft;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.QuorumRules.Configuration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An immutable log in {@link EpochModel}, represented as its last entry and the preceding log. Logs
 * are interned, so equal logs are the same object.
 */
final class ModelLog {
  /**
   * The identity of a log entry, used as the key for interning logs. An entry whose configuration
   * has no members represents a client write.
   */
  private record Entry(int ballot, int restarts, Configuration configuration) {}

  static final Configuration WRITE = new Configuration(0, 0, 0, false);

  // This is the log without its last entry. The empty log refers to itself.
  final ModelLog before;
  final int length;
  // This index into the list of ballots identifies the epoch of the last entry.
  final int ballot;
  final boolean isConfiguration;
  // This is the most recent membership and write quorum recorded in the log.
  final Configuration configuration;
  // This prefix of the log ends with the first entry of the latest epoch.
  final ModelLog epochStart;
  final TermIndex position;
  final List<Configuration> inDoubt;
  // The map caches the last index that this log shares with each other log.
  final Map<ModelLog, Integer> commonIndexCache = new HashMap<>();

  private final int restarts;
  private final List<Ballot> ballots;
  private final List<int[]> permutations;
  private final long[] hashes;
  private final Map<Entry, ModelLog> next = new HashMap<>();

  /** Creates the empty log. */
  ModelLog(List<Ballot> ballots, List<int[]> permutations) {
    this.ballots = ballots;
    this.permutations = permutations;
    before = this;
    epochStart = this;
    length = 0;
    ballot = -1;
    restarts = 0;
    isConfiguration = false;
    configuration = WRITE;
    position = TermIndex.NONE;
    inDoubt = List.of();
    hashes = new long[permutations.size()];
  }

  private ModelLog(ModelLog before, Entry entry) {
    this.before = before;
    ballots = before.ballots;
    permutations = before.permutations;
    length = before.length + 1;
    ballot = entry.ballot;
    restarts = entry.restarts;
    isConfiguration = entry.configuration.members() != 0;
    configuration = isConfiguration ? entry.configuration : before.configuration;
    epochStart = before.ballot == ballot ? before.epochStart : this;
    long firstTerm = (ballots.get(ballot).epoch() - 1) * TermHistory.TERMS_PER_EPOCH;
    position = new TermIndex(firstTerm + restarts, length);
    inDoubt = ModelHistory.inDoubt(logged());
    hashes = new long[permutations.size()];
    for (int k = 0; k < hashes.length; k++) {
      int[] permutation = permutations.get(k);
      Configuration config = entry.configuration;
      long membersHash =
          (permute(config.members(), permutation) << 8) | permutation[config.primary()];
      long entryHash =
          (membersHash << 16) | ((long) config.writeQuorum() << 8) | (config.forced() ? 1 : 0);
      hashes[k] = mix(mix(before.hashes[k], (ballot << 8) | restarts), entryHash);
    }
  }

  ModelLog then(int ballot, int restarts, Configuration configuration) {
    return next.computeIfAbsent(
        new Entry(ballot, restarts, configuration), entry -> new ModelLog(this, entry));
  }

  ModelLog prefix(int size) {
    ModelLog log = this;
    while (log.length > size) {
      log = log.before;
    }
    return log;
  }

  boolean startsWith(ModelLog other) {
    return prefix(other.length) == other;
  }

  /** Returns the longest common prefix of the two logs. */
  ModelLog commonPrefix(ModelLog other) {
    ModelLog mine = prefix(other.length);
    ModelLog theirs = other.prefix(length);
    while (mine != theirs) {
      mine = mine.before;
      theirs = theirs.before;
    }
    return mine;
  }

  /** Returns whether the most recent promotion in this log happened after the given prefix. */
  boolean epochStartsAfter(ModelLog shared) {
    return epochStart.length > shared.length;
  }

  /** Returns whether this log contains a forced promotion after the given prefix. */
  boolean isForcedAfter(ModelLog shared) {
    for (ModelLog log = this; log != shared; log = log.before) {
      if (log.isConfiguration && log.configuration.forced()) {
        return true;
      }
    }
    return false;
  }

  private List<ModelHistory.LoggedConfiguration> logged() {
    List<ModelHistory.LoggedConfiguration> list = new ArrayList<>();
    ModelLog next = this;
    for (ModelLog log = this; log.length > 0; log = log.before) {
      if (log.isConfiguration) {
        boolean followed = next != log && next.ballot == log.ballot;
        // The cluster's initial members and write quorum are in effect from the start, without
        // waiting for replication.
        list.addFirst(
            new ModelHistory.LoggedConfiguration(log.configuration, log.length == 1 || followed));
      }
      next = log;
    }
    return list;
  }

  List<ModelHistory.TermStart> termStarts() {
    if (length == 0) {
      return new ArrayList<>();
    }
    List<ModelHistory.TermStart> termStarts = before.termStarts();
    if (before.position.term() != position.term() || epochStart == this) {
      boolean forced = epochStart.configuration.forced();
      var epoch = new ModelHistory.EpochStart(ballots.get(ballot), forced, Set.of());
      termStarts.add(new ModelHistory.TermStart(epoch, position.term(), length));
    }
    return termStarts;
  }

  /**
   * Returns the hash of this log's content under the {@code k}th permutation of the node numbers.
   */
  long hash(int k) {
    return hashes[k];
  }

  static long mix(long hash, long word) {
    long h = (hash ^ word) * 0xff51afd7ed558ccdL;
    h = (h ^ (h >>> 32)) * 0xc4ceb9fe1a85ec53L;
    return h ^ (h >>> 29);
  }

  static long permute(long nodes, int[] permutation) {
    long permuted = 0;
    for (long rest = nodes; rest != 0; rest &= rest - 1) {
      permuted |= QuorumRules.bit(permutation[Long.numberOfTrailingZeros(rest)]);
    }
    return permuted;
  }

  /**
   * Formats each entry as C (configuration) or w (write), followed by its epoch and an apostrophe
   * for each restart of the primary.
   */
  @Override
  public String toString() {
    String entry =
        (isConfiguration ? "C" : "w") + ballots.get(ballot).epoch() + "'".repeat(restarts);
    return length == 1 ? entry : before + " " + entry;
  }
}
