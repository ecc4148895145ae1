package io.quorate.server.replication.monitor;

import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.v1.AtRisk;
import io.quorate.proto.v1.ReplicaStatus;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The leader's judgement of every other member: how far it is behind, and what it is called for
 * that. For one thread, but for {@link #progress}.
 */
public final class ReplicaLagMonitor {
  /**
   * What the leader knows of itself.
   *
   * @param applied index up to which its state has come
   * @param operations counter of its state
   * @param sinceNextCommitAfter for how long an entry after this one has been committed; empty =
   *     for longer than this node knows
   * @param bytesAfter size of the log after this entry; empty = not known
   * @param bytesSent log bytes sent to a peer
   */
  public record Front(
      LongSupplier applied,
      LongSupplier operations,
      LongFunction<Optional<Duration>> sinceNextCommitAfter,
      LongFunction<OptionalLong> bytesAfter,
      ToLongFunction<String> bytesSent) {}

  private static final Duration IN_REACH = Duration.ofSeconds(1);

  private static final class Watched {
    final CatchUpEstimator catchUp = new CatchUpEstimator();
    final long sinceNanos;
    long heardNanos;
    boolean heard;

    Watched(long nanos) {
      sinceNanos = nanos;
      heardNanos = nanos;
    }
  }

  private final Replicator replicator;
  private final ReplicaClassifier rules;
  private final Front front;
  private final Predicate<String> witness;
  private final LongSupplier nanoTime;
  private final Map<String, Progress> progress = new ConcurrentHashMap<>();
  private final Map<String, Watched> watched = new TreeMap<>();

  /**
   * @param witness whether a member has no data, so that nothing is safe with it alone
   */
  public ReplicaLagMonitor(
      Replicator replicator,
      ReplicaClassifier rules,
      Front front,
      Predicate<String> witness,
      LongSupplier nanoTime) {
    this.witness = witness;
    this.replicator = replicator;
    this.rules = rules;
    this.front = front;
    this.nanoTime = nanoTime;
  }

  /** A member's news. Any thread. */
  public void progress(Progress news) {
    progress.put(news.getNodeId(), news);
  }

  /** This node does not lead: what it knew as a leader is no longer true. */
  void forget() {
    watched.clear();
    progress.clear();
  }

  /** Called every so often while this node leads. */
  List<ReplicaStatus> look() {
    List<String> others = replicator.others();
    watched.keySet().retainAll(others);
    return others.stream().map(this::look).toList();
  }

  /** What would be lost with this node's disk now; empty = nothing, or only it has data. */
  Optional<AtRisk> atRisk() {
    long acknowledged = front.applied().getAsLong();
    List<String> others = replicator.others().stream().filter(witness.negate()).toList();
    List<String> inReach = others.stream().filter(this::isInReach).toList();
    // What those that are away have was safe when they left.
    List<String> holders = inReach.isEmpty() ? others : inReach;
    long held = holders.stream().mapToLong(replicator::matchIndex).max().orElse(-1);
    if (others.isEmpty() || held >= acknowledged) {
      return Optional.empty();
    }
    AtRisk.Builder risk =
        AtRisk.newBuilder()
            .setAgeMs(front.sinceNextCommitAfter().apply(held).map(Duration::toMillis).orElse(-1L));
    OptionalLong replicated =
        holders.stream()
            .map(progress::get)
            .filter(Objects::nonNull)
            .mapToLong(Progress::getOperations)
            .max(); // empty if no replica has reported to this leader yet
    if (replicated.isPresent()) {
      long operations = front.operations().getAsLong() - replicated.getAsLong();
      if (operations <= 0) {
        return Optional.empty(); // the missing entries contain no client writes
      }
      risk.setOperations(operations);
    }
    front.bytesAfter().apply(held).ifPresent(risk::setBytes);
    return Optional.of(risk.build());
  }

  private boolean isInReach(String id) {
    return replicator
        .sinceLastReply(id)
        .filter(since -> since.compareTo(replicator.silence(IN_REACH)) < 0)
        .isPresent();
  }

  private ReplicaStatus look(String id) {
    long now = nanoTime.getAsLong();
    Watched known = watched.computeIfAbsent(id, _ -> new Watched(now));
    replicator
        .sinceLastReply(id)
        .ifPresent(
            since -> {
              known.heardNanos = now - since.toNanos();
              known.heard = true;
            });
    ReplicaStatus.Builder replica =
        ReplicaStatus.newBuilder()
            .setNodeId(id)
            .setId(replicator.membership().nameOf(id))
            .setLagMs(-1)
            .setCatchUpMs(-1)
            .setLogBytesSent(front.bytesSent().applyAsLong(id));
    Duration silence = Duration.ofNanos(now - known.heardNanos);
    if (known.heard) {
      replica.setLastHeardMs(System.currentTimeMillis() - silence.toMillis());
    }
    Progress news = progress.get(id);
    Optional<Duration> lag =
        news == null ? Optional.empty() : tellLag(replica, news, known.catchUp, now);
    rules.judge(
        replica,
        lag.orElseGet(() -> Duration.ofNanos(now - known.sinceNanos)),
        silence.compareTo(replicator.minElectionTimeout()) > 0 ? silence : Duration.ZERO,
        news != null && news.getSyncing());
    return replica.build();
  }

  /** For how long it has lacked an entry; empty = for longer than this node knows. */
  private Optional<Duration> tellLag(
      ReplicaStatus.Builder replica, Progress news, CatchUpEstimator catchUp, long now) {
    long applied = news.getAppliedIndex();
    long goal = Math.max(applied, front.applied().getAsLong());
    catchUp.look(now, applied, goal).ifPresent(replica::setCatchUpMs);
    replica.setLagEntries(goal - applied);
    if (goal == applied) {
      replica.setLagMs(0).setLagOperations(0).setLagBytes(0);
      return Optional.of(Duration.ZERO);
    }
    if (news.getOperations() > 0) {
      replica.setLagOperations(Math.max(0, front.operations().getAsLong() - news.getOperations()));
    }
    front.bytesAfter().apply(applied).ifPresent(replica::setLagBytes);
    Optional<Duration> lag = front.sinceNextCommitAfter().apply(applied);
    lag.ifPresent(time -> replica.setLagMs(time.toMillis()));
    return lag;
  }
}
