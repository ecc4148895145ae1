package io.quorate.server.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * The bounds of a search of {@link EpochModel}. The first {@code members} of {@code nodes} form the
 * group, and node 0 is the primary.
 *
 * @param epochs of the takeovers that may be tried; an epoch that stands there twice is tried by
 *     two promoters
 * @param budgets how many writes, crashes, takeovers with accepted loss, changes of the rule and of
 *     the members a run may have
 */
record ModelScenario(
    int nodes, int members, int rule, List<Integer> epochs, List<Integer> budgets) {
  // What budgets are for.
  static final int WRITE = 0;
  static final int CRASH = 1;
  static final int ACCEPTED_LOSS = 2;
  static final int NEW_RULE = 3;
  static final int NEW_MEMBERS = 4;

  static final List<Integer> ONE = List.of(2);
  static final List<Integer> TWO = List.of(2, 3);
  private static final List<Integer> TWINS = List.of(2, 2, 3);
  private static final List<Integer> THREE = List.of(2, 3, 4);

  /** A group without spare nodes. */
  static ModelScenario of(int members, int rule, List<Integer> epochs, Integer... budgets) {
    return new ModelScenario(members, members, rule, epochs, List.of(budgets));
  }

  /** The first epoch, the takeovers, and one more for the way out. */
  List<Ballot> ballots() {
    List<Ballot> ballots = new ArrayList<>();
    ballots.add(new Ballot(1, "0"));
    for (int epoch : epochs) {
      ballots.add(new Ballot(epoch, String.valueOf(ballots.size())));
    }
    ballots.add(new Ballot(99, String.valueOf(ballots.size())));
    return ballots;
  }

  /** All ways to rename the nodes. The primary keeps its name, and spare nodes stay spare. */
  List<int[]> names() {
    List<int[]> names = new ArrayList<>();
    rename(names, new int[nodes], 0, 0);
    return names;
  }

  private void rename(List<int[]> names, int[] name, int at, long used) {
    if (at == nodes) {
      names.add(name.clone());
      return;
    }
    for (int i = 0; i < nodes; i++) {
      boolean alike = (at == 0) == (i == 0) && (at < members) == (i < members);
      if (alike && !QuorumRules.has(used, i)) {
        name[at] = i;
        rename(names, name, at + 1, used | QuorumRules.bit(i));
      }
    }
  }

  /** Below 500,000 states each. */
  static List<ModelScenario> small() {
    List<ModelScenario> list = new ArrayList<>();
    for (int members = 2; members <= 4; members++) {
      for (int rule = 1; rule <= members; rule++) {
        list.add(of(members, rule, TWO, members < 4 ? 2 : 1, 1, 1, 0, 0));
      }
    }
    for (int rule = 1; rule <= 3; rule++) {
      list.add(of(3, rule, TWINS, 1, 1, 1, 0, 0));
    }
    for (int rule = 1; rule <= 2; rule++) {
      list.add(of(2, rule, TWO, 1, 0, 1, 1, 1));
    }
    return list;
  }

  /** Up to 3.4 million states each. */
  static List<ModelScenario> large() {
    List<ModelScenario> list = new ArrayList<>();
    for (int rule = 1; rule <= 4; rule++) {
      list.add(of(4, rule, ONE, 1, 0, 1, 1, 1));
      list.add(of(4, rule, TWO, 2, 1, 0, 0, 0));
      list.add(of(4, rule, TWO, 1, 0, 0, 1, 0));
      list.add(of(4, rule, TWO, 1, 0, 0, 0, 1));
    }
    for (int rule = 1; rule <= 3; rule++) {
      list.add(of(3, rule, TWO, 1, 0, 1, 1, 1));
      list.add(of(3, rule, THREE, 1, 0, 0, 1, 0));
      list.add(of(3, rule, THREE, 1, 0, 0, 0, 1));
    }
    list.add(new ModelScenario(3, 2, 2, TWO, List.of(1, 0, 1, 0, 2)));
    list.add(new ModelScenario(4, 3, 2, TWO, List.of(1, 0, 0, 0, 1)));
    return list;
  }

  /** Too large to search: for random walks. */
  static List<ModelScenario> endless() {
    List<ModelScenario> list = new ArrayList<>();
    for (int members = 3; members <= 5; members++) {
      for (int rule = 1; rule <= members; rule++) {
        for (int losses = 0; losses <= 2; losses += 2) {
          list.add(of(members, rule, List.of(2, 2, 3, 4, 5), 3, 2, losses, 2, 2));
        }
      }
    }
    return list;
  }
}
