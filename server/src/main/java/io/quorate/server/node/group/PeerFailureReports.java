package io.quorate.server.node.group;

import io.quorate.proto.internal.v1.ElectionAnswer;
import io.quorate.proto.internal.v1.ElectionQuestion;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.TermLeader;
import io.quorate.server.api.Deadline;
import io.quorate.server.cluster.election.FailureReport;
import io.quorate.server.cluster.election.FailureReports;
import io.quorate.server.cluster.failover.FastFailover;
import io.quorate.server.cluster.failover.ProbeResult;
import io.quorate.server.raft.LeaderHistory.Led;
import io.quorate.server.raft.ratis.RatisGroup;
import io.quorate.server.transport.peer.PeerTransport;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/** What this node and the other voters see of a former leader, asked over the node links. */
record PeerFailureReports(
    RatisGroup replicator, FastFailover failover, PeerTransport links, Executor threads)
    implements FailureReports {
  private static final Duration PATIENCE = Duration.ofMillis(500);

  @Override
  public FailureReport of(Led former, long term) {
    String self = replicator.self();
    LinkFrame question =
        LinkFrame.newBuilder()
            .setElectionQuestion(
                ElectionQuestion.newBuilder().setFormer(former.leader()).setTerm(term))
            .build();
    Map<String, CompletableFuture<LinkFrame>> asked = new HashMap<>();
    replicator
        .membership()
        .allVoters()
        .filter(voter -> !voter.equals(self))
        .forEach(voter -> asked.put(voter, links.ask(voter, question, Deadline.after(PATIENCE))));
    Map<String, ProbeResult> sights = new HashMap<>();
    if (!former.leader().isEmpty() && !former.leader().equals(self)) {
      see(sights, self, failover.sight(former.leader()));
    }
    int votes = 1;
    for (var answer : asked.entrySet()) {
      ElectionAnswer said = said(answer.getValue());
      votes += said.getVoted() ? 1 : 0;
      said.getLedList()
          .forEach(
              led ->
                  replicator.elections().history().told(new Led(led.getTerm(), led.getNodeId())));
      if (!answer.getKey().equals(former.leader())) {
        see(sights, answer.getKey(), ProbeResult.of(said.getSight()));
      }
    }
    failover
        .sawGone(former.leader(), former.term())
        .forEach(witness -> sights.put(witness, ProbeResult.GONE));
    return new FailureReport(sights, votes);
  }

  private static void see(Map<String, ProbeResult> sights, String who, ProbeResult sight) {
    if (sight != ProbeResult.UNKNOWN) {
      sights.put(who, sight);
    }
  }

  private static ElectionAnswer said(CompletableFuture<LinkFrame> answer) {
    try {
      return answer.join().getElectionAnswer();
    } catch (CompletionException | CancellationException silent) {
      return ElectionAnswer.getDefaultInstance();
    }
  }

  /** What this node says when another one asks. */
  CompletableFuture<ElectionAnswer> answer(String asking, ElectionQuestion question) {
    return CompletableFuture.supplyAsync(
        () -> {
          boolean voted =
              replicator
                  .elections()
                  .votedFor(question.getTerm())
                  .filter(asking::equals)
                  .isPresent();
          String former = question.getFormer();
          ProbeResult sight =
              former.isEmpty() || former.equals(replicator.self())
                  ? ProbeResult.UNKNOWN
                  : failover.sight(former);
          ElectionAnswer.Builder answer =
              ElectionAnswer.newBuilder().setVoted(voted).setSight(sight.word());
          for (Led led : replicator.elections().history().between(0, question.getTerm())) {
            answer.addLed(TermLeader.newBuilder().setTerm(led.term()).setNodeId(led.leader()));
          }
          return answer.build();
        },
        threads);
  }
}
