package io.quorate.server.cluster.election;

import io.quorate.command.ClusterCodec;
import io.quorate.command.Command.RecordElection;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.TermLeader;
import io.quorate.server.raft.LeaderHistory.LeaderTerm;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the new leader why this node lost leadership (for example, a GC pause), so that the cause
 * can be added to the election history. The report also carries the election records that this node
 * could not commit. It is retried until the leader accepts it, this node becomes the leader again,
 * or five minutes have passed. Not thread-safe.
 */
public final class LeadershipLossReporter {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipLossReporter.class);
  private static final long RETRY_TIMEOUT_NANOS = Duration.ofMinutes(5).toNanos();

  /**
   * Tells the current leader why this node lost leadership. The future fails if the leader did not
   * accept the report.
   */
  public interface Sender {
    CompletableFuture<Void> send(String leader, FormerLeader report);
  }

  private final Replicator replicator;
  private final ElectionObservations signals;
  private final ElectionRecorder elections;
  private final BooleanSupplier recovered;
  private final Sender sender;
  private final LongSupplier nanoTime;

  private long reportingTerm;
  private volatile long reportedTerm;
  private long firstAttemptNanos;
  private CompletableFuture<Void> sent = CompletableFuture.completedFuture(null);

  /**
   * Creates a reporter that tells the next leader why this node lost leadership.
   *
   * @param recovered whether this node has, as far as it can tell, recovered from the stall that
   *     cost it leadership
   */
  public LeadershipLossReporter(
      Replicator replicator,
      ElectionObservations signals,
      ElectionRecorder elections,
      BooleanSupplier recovered,
      Sender sender,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.signals = signals;
    this.elections = elections;
    this.recovered = recovered;
    this.sender = sender;
    this.nanoTime = nanoTime;
  }

  /**
   * Reports to the new leader why this node lost leadership, if such a report is pending. Called
   * periodically.
   */
  public void poll() {
    Leadership now = replicator.leadership();
    long ledTerm = signals.lastWonElection().term();
    if (now.isLeader()
        || now.term() <= ledTerm
        || now.leader().isEmpty()
        || now.leader().equals(replicator.self())
        || !recovered.getAsBoolean()
        || !sent.isDone()) {
      return;
    }
    List<RecordElection> unrecorded = elections.unrecorded();
    if (ledTerm <= reportedTerm && unrecorded.isEmpty()) {
      return;
    }
    if (ledTerm != reportingTerm) {
      signals
          .stallInTerm(ledTerm)
          .ifPresent(stall ->
              LOG.info(
                  "this node was the leader in {} and {}",
                  TermFormat.format(ledTerm),
                  stall.cause()));
      reportingTerm = ledTerm;
      firstAttemptNanos = nanoTime.getAsLong();
    } else if (nanoTime.getAsLong() - firstAttemptNanos > RETRY_TIMEOUT_NANOS) {
      markReported(ledTerm, unrecorded);
      return;
    }
    sent =
        sender
            .send(now.leader(), buildReport(ledTerm, unrecorded))
            .thenRun(() -> markReported(ledTerm, unrecorded));
  }

  private void markReported(long ledTerm, List<RecordElection> recorded) {
    reportedTerm = ledTerm;
    elections.onDelivered(recorded);
  }

  private FormerLeader buildReport(long ledTerm, List<RecordElection> unrecorded) {
    Optional<Stall> stall = signals.stallInTerm(ledTerm);
    FormerLeader.Builder report = FormerLeader.newBuilder();
    for (LeaderTerm led : signals.leadersBetween(0, ledTerm + 1)) {
      report.addTermLeaders(TermLeader.newBuilder().setTerm(led.term()).setNodeId(led.leader()));
    }
    return report
        .setNodeId(replicator.self())
        .setTerm(ledTerm)
        .setKind(stall.map(Stall::kind).orElse(""))
        .setCause(stall.map(Stall::cause).orElse(""))
        .setUnknownEntries(signals.unknownEntries())
        .addAllUnrecorded(unrecorded.stream().map(ClusterCodec::encode).toList())
        .build();
  }
}
