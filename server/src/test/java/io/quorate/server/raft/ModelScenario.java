package io.quorate.server.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * The bounds of a search of {@link EpochModel}. The first {@code members} of the {@code nodes} form
 * the group, and node 0 is the primary.
 *
 * @param epochs the epoch numbers of the promotions that may be attempted; a number that appears
 *     twice is attempted by two coordinators
 * @param budgets the maximum numbers of writes, crashes, forced promotions, write quorum changes
 *     and membership changes in one run
 */
record ModelScenario(
    int nodes, int members, int writeQuorum, List<Integer> epochs, List<Integer> budgets) {
  // Indexes into the list of budgets, which limit how often each kind of event may occur in one
  // run.
  static final int WRITE = 0;
  static final int CRASH = 1;
  static final int ACCEPTED_LOSS = 2;
  static final int NEW_WRITE_QUORUM = 3;
  static final int NEW_MEMBERS = 4;

  static final List<Integer> ONE = List.of(2);
  static final List<Integer> TWO = List.of(2, 3);
  private static final List<Integer> COMPETING = List.of(2, 2, 3);
  private static final List<Integer> THREE = List.of(2, 3, 4);

  /** Creates a scenario in which every node is a member. */
  static ModelScenario of(int members, int writeQuorum, List<Integer> epochs, Integer... budgets) {
    return new ModelScenario(members, members, writeQuorum, epochs, List.of(budgets));
  }

  /**
   * Returns the ballots (the ids of promotion attempts) that a run may use. There is one for the
   * initial primary, one for each promotion, and one for a final promotion that checks that the
   * cluster can recover.
   */
  List<Ballot> ballots() {
    List<Ballot> ballots = new ArrayList<>();
    ballots.add(new Ballot(1, "0"));
    for (int epoch : epochs) {
      ballots.add(new Ballot(epoch, String.valueOf(ballots.size())));
    }
    ballots.add(new Ballot(99, String.valueOf(ballots.size())));
    return ballots;
  }

  /**
   * Returns all permutations of the node numbers that keep the primary fixed and do not swap
   * members with spare nodes.
   */
  List<int[]> permutations() {
    List<int[]> permutations = new ArrayList<>();
    permute(permutations, new int[nodes], 0, 0);
    return permutations;
  }

  private void permute(List<int[]> permutations, int[] permutation, int at, long used) {
    if (at == nodes) {
      permutations.add(permutation.clone());
      return;
    }
    for (int i = 0; i < nodes; i++) {
      boolean interchangeable = (at == 0) == (i == 0) && (at < members) == (i < members);
      if (interchangeable && !QuorumRules.has(used, i)) {
        permutation[at] = i;
        permute(permutations, permutation, at + 1, used | QuorumRules.bit(i));
      }
    }
  }

  /** Returns the scenarios in which the model has fewer than 500,000 reachable states. */
  static List<ModelScenario> small() {
    List<ModelScenario> list = new ArrayList<>();
    for (int members = 2; members <= 4; members++) {
      for (int writeQuorum = 1; writeQuorum <= members; writeQuorum++) {
        list.add(of(members, writeQuorum, TWO, members < 4 ? 2 : 1, 1, 1, 0, 0));
      }
    }
    for (int writeQuorum = 1; writeQuorum <= 3; writeQuorum++) {
      list.add(of(3, writeQuorum, COMPETING, 1, 1, 1, 0, 0));
    }
    for (int writeQuorum = 1; writeQuorum <= 2; writeQuorum++) {
      list.add(of(2, writeQuorum, TWO, 1, 0, 1, 1, 1));
    }
    return list;
  }

  /** Returns the larger scenarios, in which the model has up to 3.4 million reachable states. */
  static List<ModelScenario> large() {
    List<ModelScenario> list = new ArrayList<>();
    for (int writeQuorum = 1; writeQuorum <= 4; writeQuorum++) {
      list.add(of(4, writeQuorum, ONE, 1, 0, 1, 1, 1));
      list.add(of(4, writeQuorum, TWO, 2, 1, 0, 0, 0));
      list.add(of(4, writeQuorum, TWO, 1, 0, 0, 1, 0));
      list.add(of(4, writeQuorum, TWO, 1, 0, 0, 0, 1));
    }
    for (int writeQuorum = 1; writeQuorum <= 3; writeQuorum++) {
      list.add(of(3, writeQuorum, TWO, 1, 0, 1, 1, 1));
      list.add(of(3, writeQuorum, THREE, 1, 0, 0, 1, 0));
      list.add(of(3, writeQuorum, THREE, 1, 0, 0, 0, 1));
    }
    list.add(new ModelScenario(3, 2, 2, TWO, List.of(1, 0, 1, 0, 2)));
    list.add(new ModelScenario(4, 3, 2, TWO, List.of(1, 0, 0, 0, 1)));
    return list;
  }

  /** Returns the scenarios for random walks, which are too large to search exhaustively. */
  static List<ModelScenario> forRandomWalks() {
    List<ModelScenario> list = new ArrayList<>();
    for (int members = 3; members <= 5; members++) {
      for (int writeQuorum = 1; writeQuorum <= members; writeQuorum++) {
        for (int losses = 0; losses <= 2; losses += 2) {
          list.add(of(members, writeQuorum, List.of(2, 2, 3, 4, 5), 3, 2, losses, 2, 2));
        }
      }
    }
    return list;
  }
}
