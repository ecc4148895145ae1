package io.quorate.server.cluster.election;

import io.quorate.command.Command.RecordElection;
import io.quorate.command.ElectionDetails;
import io.quorate.proto.internal.v1.FormerLeader;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** What the word of a former leader makes of the record of the election that replaced it. Pure. */
final class ElectionAmendment {
  private ElectionAmendment() {}

  /** The first change after the term that it led; empty = it is not recorded (yet). */
  static Optional<RecordElection> concerned(List<RecordElection> elections, FormerLeader leader) {
    return next(elections, leader.getTerm());
  }

  /** The first change after that term. */
  static Optional<RecordElection> next(List<RecordElection> elections, long term) {
    return elections.stream()
        .filter(election -> election.term() > term)
        .min(Comparator.comparingLong(RecordElection::term));
  }

  /** Name of whoever led last before that term; empty = nobody is on record. */
  static String leaderBefore(List<RecordElection> elections, long term) {
    return elections.stream()
        .filter(election -> election.term() < term)
        .max(Comparator.comparingLong(RecordElection::term))
        .map(RecordElection::to)
        .orElse("");
  }

  /** The record with the leader before that its writer had not heard of. */
  static RecordElection follows(RecordElection election, String from) {
    return new RecordElection(
        election.wallMs(),
        election.term(),
        from,
        election.to(),
        election.trigger(),
        election.cause().replaceFirst("; in between .*", "")
            + "; in between %s led, unheard by %s".formatted(from, election.to()),
        election.detectedMs(),
        election.electedMs(),
        election.unavailableMs(),
        election.account());
  }

  /**
   * The amended record. The node knows better than others what ailed it, but not than who was asked
   * to replace it. And who speaks is not gone: only the process that led does.
   */
  static RecordElection of(RecordElection election, FormerLeader leader) {
    ElectionDetails account = election.account();
    boolean explains = !leader.getKind().isEmpty() && !account.kind().equals("asked");
    boolean disproves = !explains && account.kind().equals("process_gone");
    String measured =
        explains
            ? leader.getCause() + ", as it measured itself"
            : "lived on; its gRPC port refused the others, who took it for gone";
    return new RecordElection(
        election.wallMs(),
        election.term(),
        election.from(),
        election.to(),
        election.trigger(),
        explains || disproves
            ? "%s %s (%s)".formatted(election.from(), measured, election.cause())
            : election.cause(),
        election.detectedMs(),
        election.electedMs(),
        election.unavailableMs(),
        new ElectionDetails(
            explains ? leader.getKind() : disproves ? "link_lost" : account.kind(),
            account.votes(),
            account.inheritedEntries(),
            leader.getUnknownEntries(),
            true));
  }
}
