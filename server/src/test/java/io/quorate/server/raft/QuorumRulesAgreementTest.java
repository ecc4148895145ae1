package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cluster.TermHistory;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.QuorumRules.Configuration;
import io.quorate.testing.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Checks that the server and the model agree on whether logs have diverged, for random sequences of
 * promotions. The server decides from {@link EpochHistory} metadata, while the model compares the
 * logs themselves.
 */
class QuorumRulesAgreementTest {
  private static final int TREES = 200;
  private static final int EPOCHS = 6;
  private static final List<Set<String>> VOTERS = List.of(Set.of("p"));

  /** An epoch (the tenure of one primary) and the log that its primary wrote. */
  private record Epoch(GroupSpec group, ModelLog log) {
    EpochHistory history() {
      return Objects.requireNonNull(group.history());
    }
  }

  private final SplittableRandom random;

  QuorumRulesAgreementTest() {
    long seed = TestSeed.value();
    random = new SplittableRandom(seed);
  }

  @Test
  void historiesForkAndConflictAsInTheModel() {
    for (int i = 0; i < TREES; i++) {
      List<Epoch> tree = tree();
      for (Epoch next : tree.subList(1, EPOCHS)) {
        for (Epoch member : tree.subList(0, tree.indexOf(next))) {
          ModelLog mine = member.log;
          ModelLog theirs = next.log;
          assertEquals(
              ModelHistory.lastCommonIndex(
                  mine.termStarts(), mine.length, theirs.termStarts(), theirs.length),
              next.history().forkPoint(member.group).orElseThrow().index());
          checkConflict(next, member.group, mine);
          // Also check for a conflict when the member has joined a new primary but has not
          // received any of its entries yet.
          checkConflict(next, member.group, mine.epochStart.before);
        }
      }
    }
  }

  private static void checkConflict(Epoch next, GroupSpec member, ModelLog log) {
    assertEquals(
        ModelHistory.isConflict(log.termStarts(), next.log.termStarts()),
        next.history().isConflict(member, log.position),
        () -> log + " in " + member + " compared with " + next);
  }

  /**
   * Checks every combination of how much of the primary's log a member has stored and how much of
   * that it has applied.
   */
  @Test
  void serverConsidersEveryConfigurationThatTheModelDoes() {
    for (int i = 0; i < TREES; i++) {
      for (Epoch epoch : tree()) {
        ModelLog log = epoch.log.prefix(random.nextInt(1, epoch.log.length + 1));
        ModelLog applied = log.prefix(random.nextInt(1, log.length + 1));
        if (applied.isConfiguration) {
          // Skip this case: unlike the model, the server knows that an applied configuration is in
          // effect.
          continue;
        }
        List<ReplicaSet> logged = new ArrayList<>();
        for (ModelLog part = log; part != applied; part = part.before) {
          if (part.isConfiguration) {
            logged.addFirst(replicas(part));
          }
        }
        logged.addFirst(replicas(applied));
        List<Configuration> doubted =
            QuorumCalculator.inDoubt(epoch.group, log.position, applied.position, logged, VOTERS)
                .stream()
                .map(set -> configuration(set.writeQuorum(), set.forced()))
                .toList();
        boolean discarded =
            log == epoch.log.epochStart.before && epoch.history().initialSet().forced();
        assertTrue(
            discarded || doubted.containsAll(log.inDoubt),
            () -> log + " in " + epoch + ": " + doubted + " instead of " + log.inDoubt);
      }
    }
  }

  /**
   * Returns a random tree of epochs (tenures of primaries). Each epoch branches off after some
   * entry of an earlier one, and some start with a forced promotion.
   */
  private List<Epoch> tree() {
    List<Ballot> ballots = new ArrayList<>();
    List<Epoch> tree = new ArrayList<>();
    for (int b = 0; b < EPOCHS; b++) {
      ballots.add(new Ballot(b + 1, "e" + (b + 1)));
      Configuration first = configuration(random.nextInt(1, 4), b > 0 && random.nextInt(4) == 0);
      if (b == 0) {
        ModelLog log = new ModelLog(ballots, List.of()).then(b, 0, first);
        tree.add(new Epoch(new GroupSpec("e1", 1, List.of()), extend(log)));
        continue;
      }
      Epoch parent = tree.get(random.nextInt(b));
      ModelLog base =
          parent.log.prefix(random.nextInt(parent.log.epochStart.length, parent.log.length + 1));
      List<ReplicaSet> before =
          base.inDoubt.stream().map(config -> replicas(config, base.position)).toList();
      ModelLog log = base.then(b, 0, first);
      var ancestors = EpochHistory.ancestorsUpTo(base.position, parent.group).orElseThrow();
      var history = new EpochHistory("e" + (b + 1), ancestors, replicas(log), before);
      tree.add(new Epoch(new GroupSpec("e1", b + 1, List.of(), history), extend(log)));
    }
    return tree;
  }

  /** Extends the log with random writes, write quorum changes and restarts. */
  private ModelLog extend(ModelLog initialLog) {
    ModelLog log = initialLog;
    int restarts = 0;
    while (random.nextInt(4) > 0) {
      restarts += random.nextInt(2);
      boolean writes = random.nextBoolean();
      Configuration entry = writes ? ModelLog.WRITE : configuration(random.nextInt(1, 4), false);
      log = log.then(log.ballot, restarts, entry);
    }
    return log;
  }

  private static Configuration configuration(int writeQuorum, boolean forced) {
    return new Configuration(0, 0b111, writeQuorum, forced);
  }

  private static ReplicaSet replicas(ModelLog log) {
    return replicas(log.configuration, log.position);
  }

  private static ReplicaSet replicas(Configuration config, TermIndex at) {
    long epoch = TermHistory.epochOf(at.term());
    return new ReplicaSet(
        "p", Set.of("p", "a", "b"), config.writeQuorum(), "sync", 1, config.forced(), epoch);
  }
}
