package io.quorate.server.cluster.election;

import io.quorate.server.cluster.failover.ProbeResult;
import io.quorate.server.raft.LeaderContacts.Contact;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The voters' observations of a former leader and of the election that replaced it.
 *
 * @param probeResults each voter's result of probing the former leader's process, keyed by peer ID;
 *     voters that did not respond are absent
 * @param votes the number of voters that report having voted for the new leader, including the new
 *     leader itself
 * @param contacts each responding voter's last contact with a working leader
 */
public record LeaderFailureReport(
    Map<String, ProbeResult> probeResults, int votes, List<Contact> contacts) {
  public static final LeaderFailureReport NONE = new LeaderFailureReport(Map.of(), 0, List.of());

  public LeaderFailureReport {
    probeResults = Map.copyOf(probeResults);
    contacts = List.copyOf(contacts);
  }

  /**
   * Returns when the cluster could last commit a write, as a {@link System#nanoTime}, or empty if
   * no voter knows. That is the last working leader's own report, or else its followers' last
   * contact.
   *
   * @param minTerm a term in which the cluster is known to have worked
   */
  Optional<Long> outageStartNanos(long minTerm) {
    long term = contacts.stream().mapToLong(Contact::term).reduce(minTerm, Math::max);
    return contacts.stream()
        .filter(contact -> contact.term() == term)
        .max(Comparator.comparing(Contact::ownTerm).thenComparingLong(Contact::nanos))
        .map(Contact::nanos);
  }

  /**
   * Returns the most conclusive result among the voters' attempts to connect to the former leader.
   * A refused connection ranks first, because it proves that the process has exited. An unanswered
   * connection ranks above an unreachable host. {@code ALIVE} ranks last, because one voter may
   * have a network path that the others lack.
   */
  ProbeResult verdict() {
    return Stream.of(
            ProbeResult.EXITED,
            ProbeResult.UNRESPONSIVE,
            ProbeResult.UNREACHABLE,
            ProbeResult.ALIVE)
        .filter(probeResults::containsValue)
        .findFirst()
        .orElse(ProbeResult.UNKNOWN);
  }

  /**
   * Returns the number of voters whose attempt to connect to the former leader had the given
   * result.
   */
  long count(ProbeResult result) {
    return probeResults.values().stream().filter(result::equals).count();
  }

  /** Collects the voters' observations of why a leader failed. */
  public interface Collector {
    /**
     * Asks all voters what they observe of the former leader's process, and waits briefly for their
     * responses.
     *
     * @param former the leader that was replaced
     * @param term the term in which this node became the new leader
     */
    LeaderFailureReport collect(LeaderTerm former, long term);
  }
}
