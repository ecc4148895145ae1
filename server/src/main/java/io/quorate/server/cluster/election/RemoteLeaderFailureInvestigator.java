package io.quorate.server.cluster.election;

import io.quorate.proto.internal.v1.FailureReportReply;
import io.quorate.proto.internal.v1.FailureReportRequest;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.TermLeader;
import io.quorate.server.api.Deadline;
import io.quorate.server.cluster.failover.FastFailover;
import io.quorate.server.cluster.failover.ProbeResult;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.LeaderContacts.Contact;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import io.quorate.server.ratis.RatisGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Collects what this node and the other voters observe of a former leader's process, by querying
 * the voters over the peer connections.
 */
public record RemoteLeaderFailureInvestigator(
    RatisGroup replicator,
    LocalElectionObservations local,
    FastFailover failover,
    PeerTransport transport,
    Executor executor)
    implements LeaderFailureReport.Collector {
  private static final Duration QUERY_TIMEOUT = Duration.ofMillis(500);

  @Override
  public LeaderFailureReport collect(LeaderTerm former, long term) {
    String self = replicator.self();
    PeerFrame query =
        PeerFrame.newBuilder()
            .setFailureReportRequest(
                FailureReportRequest.newBuilder().setFormer(former.leader()).setTerm(term))
            .build();
    List<Contact> contacts = new ArrayList<>(local.lastContactBefore(term).stream().toList());
    long sentNanos = System.nanoTime();
    Map<String, CompletableFuture<PeerFrame>> responses = new HashMap<>();
    replicator
        .membership()
        .allVoters()
        .filter(voter -> !voter.equals(self))
        .forEach(voter ->
            responses.put(voter, transport.request(voter, query, Deadline.after(QUERY_TIMEOUT))));
    Map<String, ProbeResult> probes = new HashMap<>();
    if (!former.leader().isEmpty() && !former.leader().equals(self)) {
      addProbe(probes, self, failover.processState(former.leader()));
    }
    int votes = 1;
    for (var answer : responses.entrySet()) {
      FailureReportReply response = responseOrDefault(answer.getValue());
      votes += response.getVoted() ? 1 : 0;
      if (response.getContactTerm() > 0) {
        contacts.add(
            new Contact(
                response.getContactTerm(),
                sentNanos - response.getSinceContactMs() * 1_000_000,
                response.getOwnTerm()));
      }
      response
          .getTermLeadersList()
          .forEach(termLeader ->
              replicator
                  .elections()
                  .history()
                  .onLeaderReported(new LeaderTerm(termLeader.getTerm(), termLeader.getNodeId())));
      if (!answer.getKey().equals(former.leader())) {
        addProbe(probes, answer.getKey(), ProbeResult.of(response.getProbeResult()));
      }
    }
    failover
        .exitObservers(former.leader(), former.term())
        .forEach(observer -> probes.put(observer, ProbeResult.EXITED));
    return new LeaderFailureReport(probes, votes, contacts);
  }

  private static void addProbe(
      Map<String, ProbeResult> probes, String observer, ProbeResult probe) {
    if (probe != ProbeResult.UNKNOWN) {
      probes.put(observer, probe);
    }
  }

  private static FailureReportReply responseOrDefault(CompletableFuture<PeerFrame> answer) {
    try {
      return answer.join().getFailureReport();
    } catch (CompletionException | CancellationException e) {
      return FailureReportReply.getDefaultInstance();
    }
  }

  /**
   * Responds to a new leader that is investigating why its predecessor failed. The response
   * contains this node's vote, the result of probing the former leader's process, and the leaders
   * of earlier terms that this node knows of.
   */
  public CompletableFuture<FailureReportReply> handleQuery(
      String requester, FailureReportRequest query) {
    long receivedNanos = System.nanoTime();
    return CompletableFuture.supplyAsync(
        () -> {
          boolean voted =
              replicator
                  .elections()
                  .votedFor(query.getTerm())
                  .filter(requester::equals)
                  .isPresent();
          String former = query.getFormer();
          ProbeResult probe =
              former.isEmpty() || former.equals(replicator.self())
                  ? ProbeResult.UNKNOWN
                  : failover.processState(former);
          FailureReportReply.Builder answer =
              FailureReportReply.newBuilder().setVoted(voted).setProbeResult(probe.wireName());
          for (LeaderTerm termLeader :
              replicator.elections().history().between(0, query.getTerm())) {
            answer.addTermLeaders(
                TermLeader.newBuilder().setTerm(termLeader.term()).setNodeId(termLeader.leader()));
          }
          local
              .lastContactBefore(query.getTerm())
              .ifPresent(contact ->
                  answer
                      .setContactTerm(contact.term())
                      .setSinceContactMs((receivedNanos - contact.nanos()) / 1_000_000)
                      .setOwnTerm(contact.ownTerm()));
          return answer.build();
        },
        executor);
  }
}
