package io.quorate.server.cluster.election;

import io.quorate.command.Command.RecordElection;
import io.quorate.command.ElectionDetails;
import io.quorate.proto.internal.v1.FormerLeader;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Pure functions that correct election records with information that arrives later, such as a
 * former leader's report.
 */
final class ElectionHistoryCorrections {
  private ElectionHistoryCorrections() {}

  /**
   * Returns the record of the election that replaced the former leader, or empty if it has not been
   * recorded yet.
   */
  static Optional<RecordElection> electionReplacing(
      List<RecordElection> elections, FormerLeader leader) {
    return next(elections, leader.getTerm());
  }

  /**
   * Returns the first election in the election history that follows the given Raft term, if any.
   */
  static Optional<RecordElection> next(List<RecordElection> elections, long term) {
    return elections.stream()
        .filter(election -> election.term() > term)
        .min(Comparator.comparingLong(RecordElection::term));
  }

  /**
   * Returns the name of the last recorded leader before the given term, or an empty string if there
   * is none.
   */
  static String leaderBefore(List<RecordElection> elections, long term) {
    return elections.stream()
        .filter(election -> election.term() < term)
        .max(Comparator.comparingLong(RecordElection::term))
        .map(RecordElection::to)
        .orElse("");
  }

  /**
   * Returns a copy of the election record with {@code from} as the previous leader. This corrects a
   * record whose author never learned that {@code from} had been the leader.
   */
  static RecordElection withPreviousLeader(RecordElection election, String from) {
    return new RecordElection(
        election.wallMs(),
        election.term(),
        from,
        election.to(),
        election.trigger().equals("lost_quorum") ? "unknown" : election.trigger(),
        election
                .cause()
                .replaceFirst("; in between .*", "")
                .replace(", lost leadership, and was re-elected", " and lost leadership")
                .replace(", but was then re-elected", "")
            + "; in between %s was the leader, which %s did not observe"
                .formatted(from, election.to()),
        election.detectedMs(),
        election.electedMs(),
        election.unavailableMs(),
        election.details());
  }

  /**
   * Returns the election record updated with the former leader's own explanation of why it lost
   * leadership. That explanation overrides the other voters' observations, except for a requested
   * leader change. The cause {@code process_exit} is always replaced, because the former leader's
   * process is evidently still running.
   */
  static RecordElection of(RecordElection election, FormerLeader leader) {
    ElectionDetails details = election.details();
    boolean explains = !leader.getKind().isEmpty() && !details.kind().equals("requested");
    boolean disproves = !explains && details.kind().equals("process_exit");
    String diagnosis =
        explains
            ? leader.getCause() + ", as it reported itself"
            : "kept running, but connections to its gRPC port were refused, so the other voters"
                + " assumed that it had exited";
    return new RecordElection(
        election.wallMs(),
        election.term(),
        election.from(),
        election.to(),
        election.trigger(),
        explains || disproves
            ? "%s %s (%s)".formatted(election.from(), diagnosis, election.cause())
            : election.cause(),
        election.detectedMs(),
        election.electedMs(),
        election.unavailableMs(),
        new ElectionDetails(
            explains ? leader.getKind() : disproves ? "connection_lost" : details.kind(),
            details.votes(),
            details.inheritedEntries(),
            leader.getUnknownEntries(),
            true));
  }
}
