package io.quorate.chaos.invariant;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * Checks the safety properties of Raft (dissertation, figure 3.2): one leader per term, equal
 * entries up to the commit index, and equal configurations and digests at equal indexes.
 *
 * <p>Each check compares the nodes with each other and with everything that earlier checks saw, so
 * use one instance for a whole test. The nodes may be under load, lagging, stopped or wiped, and
 * may belong to different clusters. Thread-safe.
 */
public final class RaftInvariants {
  private static final Pattern ELECTION =
      Pattern.compile("member (\\S+) is the leader of Raft term ([1-9]\\d*) in cluster ([\\w-]+)");
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final int attempts;
  private final RareState.Counter rareStates = new RareState.Counter();
  private RaftHistory history = new RaftHistory();

  public RaftInvariants() {
    this(5);
  }

  RaftInvariants(int attempts) {
    this.attempts = attempts;
  }

  /** Returns how often the checks have seen each state. Those never seen are absent. */
  public synchronized Map<RareState, Integer> rareStates() {
    return Map.copyOf(rareStates.counts);
  }

  /**
   * Checks the nodes without waiting for them to catch up.
   *
   * @param messages the lines that the nodes have logged, in any order; they may repeat those of
   *     earlier checks
   * @throws AssertionError if an invariant is violated
   */
  public synchronized void check(Collection<NodeProbe> nodes, Collection<String> messages) {
    for (var message : messages) {
      // The self-check repairs a wrong configuration, so that it could not be observed here.
      if (message.contains("Raft self-check failed")) throw new AssertionError(message);
      var election = ELECTION.matcher(message);
      if (election.find()) {
        history.addLeader(election.group(3), Long.parseLong(election.group(2)), election.group(1));
      }
    }
    // A node's status and files cannot be read atomically, so a violation must be reproducible.
    for (var attempt = 1; ; attempt++) {
      var extended = history.copy();
      try {
        var seen = nodes.stream().flatMap(node -> node.observe().stream()).toList();
        seen.forEach(extended::add);
        history = extended;
        rareStates.add(seen);
        return;
      } catch (AssertionError violation) {
        if (attempt == attempts) throw violation;
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      }
    }
  }
}
