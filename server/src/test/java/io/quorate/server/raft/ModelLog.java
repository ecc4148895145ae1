package io.quorate.server.raft;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.QuorumRules.Configuration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A log of {@link EpochModel}, as its last entry and the log before. Equal logs are one object. */
final class ModelLog {
  /** What differs between the entries that may follow a log. No members: a write. */
  private record Entry(int ballot, int restarts, Configuration configuration) {}

  static final Configuration WRITE = new Configuration(0, 0, 0, false);

  final ModelLog before; // the empty log stands before itself
  final int length;
  final int ballot; // its number in the model
  final boolean configures;
  final Configuration configuration; // the last one in the log
  final ModelLog founding; // up to the first entry of the last epoch
  final TermIndex position;
  final List<Configuration> inDoubt;
  final Map<ModelLog, Integer> splits = new HashMap<>(); // a cache of the model

  private final int restarts;
  private final List<Ballot> ballots;
  private final List<int[]> names;
  private final long[] hashes;
  private final Map<Entry, ModelLog> next = new HashMap<>();

  /** The empty log. */
  ModelLog(List<Ballot> ballots, List<int[]> names) {
    this.ballots = ballots;
    this.names = names;
    before = this;
    founding = this;
    length = 0;
    ballot = -1;
    restarts = 0;
    configures = false;
    configuration = WRITE;
    position = TermIndex.NONE;
    inDoubt = List.of();
    hashes = new long[names.size()];
  }

  private ModelLog(ModelLog before, Entry entry) {
    this.before = before;
    ballots = before.ballots;
    names = before.names;
    length = before.length + 1;
    ballot = entry.ballot;
    restarts = entry.restarts;
    configures = entry.configuration.members() != 0;
    configuration = configures ? entry.configuration : before.configuration;
    founding = before.ballot == ballot ? before.founding : this;
    long firstTerm = (ballots.get(ballot).epoch() - 1) * TermHistory.TERMS_OF_AN_EPOCH;
    position = new TermIndex(firstTerm + restarts, length);
    inDoubt = QuorumRules.inDoubt(logged());
    hashes = new long[names.size()];
    for (int k = 0; k < hashes.length; k++) {
      int[] name = names.get(k);
      Configuration now = entry.configuration;
      long who = (rename(now.members(), name) << 8) | name[now.primary()];
      long what = (who << 16) | ((long) now.rule() << 8) | (now.forced() ? 1 : 0);
      hashes[k] = mix(mix(before.hashes[k], (ballot << 8) | restarts), what);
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

  /** What two logs share. */
  ModelLog fork(ModelLog other) {
    ModelLog mine = prefix(other.length);
    ModelLog theirs = other.prefix(length);
    while (mine != theirs) {
      mine = mine.before;
      theirs = theirs.before;
    }
    return mine;
  }

  /** Whether its last epoch was founded after what it shares with another log. */
  boolean isFoundedAfter(ModelLog shared) {
    return founding.length > shared.length;
  }

  /** Whether an operator accepted loss after what it shares with another log. */
  boolean isForcedAfter(ModelLog shared) {
    for (ModelLog log = this; log != shared; log = log.before) {
      if (log.configures && log.configuration.forced()) {
        return true;
      }
    }
    return false;
  }

  private List<QuorumRules.Logged> logged() {
    List<QuorumRules.Logged> list = new ArrayList<>();
    ModelLog next = this;
    for (ModelLog log = this; log.length > 0; log = log.before) {
      if (log.configures) {
        boolean followed = next != log && next.ballot == log.ballot;
        // The first configuration is in force from the start.
        list.addFirst(new QuorumRules.Logged(log.configuration, log.length == 1 || followed));
      }
      next = log;
    }
    return list;
  }

  List<QuorumRules.Mark> marks() {
    if (length == 0) {
      return new ArrayList<>();
    }
    List<QuorumRules.Mark> marks = before.marks();
    if (before.position.term() != position.term() || founding == this) {
      boolean forced = founding.configuration.forced();
      var epoch = new QuorumRules.Founding(ballots.get(ballot), forced, Set.of());
      marks.add(new QuorumRules.Mark(epoch, position.term(), length));
    }
    return marks;
  }

  /** Of its content, after the nodes got their {@code k}th new names. */
  long hash(int k) {
    return hashes[k];
  }

  static long mix(long hash, long word) {
    long h = (hash ^ word) * 0xff51afd7ed558ccdL;
    h = (h ^ (h >>> 32)) * 0xc4ceb9fe1a85ec53L;
    return h ^ (h >>> 29);
  }

  static long rename(long nodes, int[] name) {
    long renamed = 0;
    for (long rest = nodes; rest != 0; rest &= rest - 1) {
      renamed |= QuorumRules.bit(name[Long.numberOfTrailingZeros(rest)]);
    }
    return renamed;
  }

  /** C: a configuration, w: a write; then the epoch, and a dash for each restart of its primary. */
  @Override
  public String toString() {
    String entry = (configures ? "C" : "w") + ballots.get(ballot).epoch() + "'".repeat(restarts);
    return length == 1 ? entry : before + " " + entry;
  }
}
