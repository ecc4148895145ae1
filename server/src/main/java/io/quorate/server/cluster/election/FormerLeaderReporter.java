package io.quorate.server.cluster.election;

import io.quorate.command.ClusterCodec;
import io.quorate.command.Command.RecordElection;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.TermLeader;
import io.quorate.server.cluster.stall.Stall;
import io.quorate.server.raft.LeaderHistory.Led;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Replicator;
import io.quorate.text.Terms;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * As a leader that was replaced and lives, tells the new one what this node measured of itself, so
 * that the record of the change can be amended, and hands over what it could not record itself.
 * Again and again, until it is heard, this node leads again, or it is too late to matter. Called by
 * one thread.
 */
public final class FormerLeaderReporter {
  private static final Logger LOG = LoggerFactory.getLogger(FormerLeaderReporter.class);
  private static final long LIMIT_NANOS = Duration.ofMinutes(5).toNanos();

  /** The port to the leader; the future fails when it has not taken the report. */
  public interface Post {
    CompletableFuture<Void> send(String leader, FormerLeader report);
  }

  private final Replicator replicator;
  private final ElectionSignals signals;
  private final ElectionRecorder elections;
  private final BooleanSupplier recovered;
  private final Post post;
  private final LongSupplier nanoTime;

  private long begunTerm;
  private volatile long doneTerm;
  private long firstNanos;
  private CompletableFuture<Void> sent = CompletableFuture.completedFuture(null);

  /**
   * @param recovered what ailed this node is over, as far as it can tell
   */
  public FormerLeaderReporter(
      Replicator replicator,
      ElectionSignals signals,
      ElectionRecorder elections,
      BooleanSupplier recovered,
      Post post,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.signals = signals;
    this.elections = elections;
    this.recovered = recovered;
    this.post = post;
    this.nanoTime = nanoTime;
  }

  /** Called every so often. */
  public void look() {
    Leadership now = replicator.leadership();
    long ledTerm = signals.won().term();
    if (now.leads()
        || now.term() <= ledTerm
        || now.leader().isEmpty()
        || now.leader().equals(replicator.self())
        || !recovered.getAsBoolean()
        || !sent.isDone()) {
      return;
    }
    List<RecordElection> unrecorded = elections.unrecorded();
    if (ledTerm <= doneTerm && unrecorded.isEmpty()) {
      return;
    }
    if (ledTerm != begunTerm) {
      signals
          .ailment(ledTerm)
          .ifPresent(
              what -> LOG.info("this node led in {} and {}", Terms.format(ledTerm), what.cause()));
      begunTerm = ledTerm;
      firstNanos = nanoTime.getAsLong();
    } else if (nanoTime.getAsLong() - firstNanos > LIMIT_NANOS) {
      done(ledTerm, unrecorded);
      return;
    }
    sent =
        post.send(now.leader(), word(ledTerm, unrecorded)).thenRun(() -> done(ledTerm, unrecorded));
  }

  private void done(long ledTerm, List<RecordElection> recorded) {
    doneTerm = ledTerm;
    elections.handedOver(recorded);
  }

  private FormerLeader word(long ledTerm, List<RecordElection> unrecorded) {
    Optional<Stall> ailment = signals.ailment(ledTerm);
    FormerLeader.Builder word = FormerLeader.newBuilder();
    for (Led led : signals.between(0, ledTerm + 1)) {
      word.addLed(TermLeader.newBuilder().setTerm(led.term()).setNodeId(led.leader()));
    }
    return word.setNodeId(replicator.self())
        .setTerm(ledTerm)
        .setKind(ailment.map(Stall::kind).orElse(""))
        .setCause(ailment.map(Stall::cause).orElse(""))
        .setUnknownEntries(signals.unknownEntries())
        .addAllUnrecorded(unrecorded.stream().map(ClusterCodec::encode).toList())
        .build();
  }
}
