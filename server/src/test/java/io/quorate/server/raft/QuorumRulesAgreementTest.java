package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cluster.TermHistory;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.QuorumRules.Configuration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * The server describes a history by its {@link EpochHistory}, the model by its log. In random trees
 * of epochs both come to the same conclusions.
 */
class QuorumRulesAgreementTest {
  private static final int TREES = 200;
  private static final int EPOCHS = 6;
  private static final List<Set<String>> VOTERS = List.of(Set.of("p"));

  /** An epoch, and the log of its primary. */
  private record Epoch(GroupSpec group, ModelLog log) {
    EpochHistory lineage() {
      return Objects.requireNonNull(group.lineage());
    }
  }

  private final SplittableRandom random;

  QuorumRulesAgreementTest() {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("seed " + seed + " (repeat with -Dquorate.seed=" + seed + ")");
    random = new SplittableRandom(seed);
  }

  @Test
  void historiesPartAndConflictAsInTheModel() {
    for (int i = 0; i < TREES; i++) {
      List<Epoch> tree = tree();
      for (Epoch next : tree.subList(1, EPOCHS)) {
        for (Epoch member : tree.subList(0, tree.indexOf(next))) {
          ModelLog mine = member.log;
          ModelLog theirs = next.log;
          assertEquals(
              QuorumRules.splitFor(mine.marks(), mine.length, theirs.marks(), theirs.length),
              next.lineage().split(member.group).orElseThrow().index());
          checkConflict(next, member.group, mine);
          checkConflict(next, member.group, mine.founding.before); // it has no entry of its epoch
        }
      }
    }
  }

  private static void checkConflict(Epoch next, GroupSpec member, ModelLog log) {
    assertEquals(
        QuorumRules.conflict(log.marks(), next.log.marks()),
        next.lineage().isConflict(member, log.position),
        () -> log + " in " + member + " meets " + next);
  }

  /** Whatever part of its epoch's log a member has, and whatever it has applied of that. */
  @Test
  void aMemberDoubtsAtLeastWhatTheModelDoubts() {
    for (int i = 0; i < TREES; i++) {
      for (Epoch epoch : tree()) {
        ModelLog log = epoch.log.prefix(random.nextInt(1, epoch.log.length + 1));
        ModelLog applied = log.prefix(random.nextInt(1, log.length + 1));
        if (applied.configures) {
          continue; // the server knows more: what it has applied is in force
        }
        List<ReplicaSet> logged = new ArrayList<>();
        for (ModelLog part = log; part != applied; part = part.before) {
          if (part.configures) {
            logged.addFirst(replicas(part));
          }
        }
        logged.addFirst(replicas(applied));
        List<Configuration> doubted =
            Quorums.inDoubt(epoch.group, log.position, applied.position, logged, VOTERS).stream()
                .map(set -> configuration(set.rule(), set.forced()))
                .toList();
        boolean givenUp = log == epoch.log.founding.before && epoch.lineage().founding().forced();
        assertTrue(
            givenUp || doubted.containsAll(log.inDoubt),
            () -> log + " in " + epoch + ": " + doubted + " instead of " + log.inDoubt);
      }
    }
  }

  /** Each epoch begins behind some entry of an earlier one, by force or not. */
  private List<Epoch> tree() {
    List<Ballot> ballots = new ArrayList<>();
    List<Epoch> tree = new ArrayList<>();
    for (int b = 0; b < EPOCHS; b++) {
      ballots.add(new Ballot(b + 1, "e" + (b + 1)));
      Configuration first = configuration(random.nextInt(1, 4), b > 0 && random.nextInt(4) == 0);
      if (b == 0) {
        ModelLog log = new ModelLog(ballots, List.of()).then(b, 0, first);
        tree.add(new Epoch(new GroupSpec("e1", 1, List.of()), longer(log)));
        continue;
      }
      Epoch parent = tree.get(random.nextInt(b));
      ModelLog base =
          parent.log.prefix(random.nextInt(parent.log.founding.length, parent.log.length + 1));
      List<ReplicaSet> before =
          base.inDoubt.stream().map(each -> replicas(each, base.position)).toList();
      ModelLog log = base.then(b, 0, first);
      var ancestors = EpochHistory.upTo(base.position, parent.group).orElseThrow();
      var lineage = new EpochHistory("e" + (b + 1), ancestors, replicas(log), before);
      tree.add(new Epoch(new GroupSpec("e1", b + 1, List.of(), lineage), longer(log)));
    }
    return tree;
  }

  /** With writes, changes of the rule and restarts. */
  private ModelLog longer(ModelLog founding) {
    ModelLog log = founding;
    int restarts = 0;
    while (random.nextInt(4) > 0) {
      restarts += random.nextInt(2);
      boolean writes = random.nextBoolean();
      Configuration entry = writes ? ModelLog.WRITE : configuration(random.nextInt(1, 4), false);
      log = log.then(log.ballot, restarts, entry);
    }
    return log;
  }

  private static Configuration configuration(int rule, boolean forced) {
    return new Configuration(0, 0b111, rule, forced);
  }

  private static ReplicaSet replicas(ModelLog log) {
    return replicas(log.configuration, log.position);
  }

  private static ReplicaSet replicas(Configuration now, TermIndex at) {
    long epoch = TermHistory.epochOf(at.term());
    return new ReplicaSet("p", Set.of("p", "a", "b"), now.rule(), "sync", 1, now.forced(), epoch);
  }
}
