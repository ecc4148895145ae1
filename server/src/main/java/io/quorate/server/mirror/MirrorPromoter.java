package io.quorate.server.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.PortCheck;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.datadir.MirrorPromotionFile;
import io.quorate.store.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code PromoteMirror} on a mirror: reports the recovery point, checks that a promotion is
 * safe and possible, and commits it (see {@link MirrorConversion}). Thread-safe.
 */
final class MirrorPromoter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorPromoter.class);

  /** How long the original cluster has to respond before it is considered unavailable. */
  private static final Duration SOURCE_TIMEOUT = Duration.ofSeconds(2);

  private static final String REPLACED = "its data is being replaced; try again";

  /** Completes with the ID of the new cluster once the promotion is committed. */
  final CompletableFuture<String> committed = new CompletableFuture<>();

  private final NodeConfig config;
  private final MirrorState state;
  private final MirrorSource source;
  private final MirrorStatusReporter reporter;
  private final TransportSecurity security;

  @GuardedBy("this")
  private @Nullable PromoteMirrorReply result;

  MirrorPromoter(
      NodeConfig config,
      MirrorState state,
      MirrorSource source,
      MirrorStatusReporter reporter,
      TransportSecurity security) {
    this.config = config;
    this.state = state;
    this.source = source;
    this.reporter = reporter;
    this.security = security;
  }

  /** Handles a request. Blocks while the data is converted. */
  synchronized PromoteMirrorReply promote(PromoteMirrorRequest request) {
    if (result != null) {
      return result;
    }
    if (reporter.closedReason().isPresent()) {
      throw RequestException.unavailable(reporter.notServingMessage());
    }
    boolean sourceAvailable = isSourceAvailable();
    requirePromotable();
    PromoteMirrorReply.Builder reply = recoveryPoint().setSourceAvailable(sourceAvailable);
    if (request.getDryRun()) {
      return reply.addAllWarnings(warnings(sourceAvailable)).build();
    }
    if (sourceAvailable && !request.getForce()) {
      throw refused(
          "the original cluster still has a leader. Stop that cluster first, or add --force to"
              + " create a second, independent cluster");
    }
    if (!request.getAcceptLoss()) {
      throw refused(
          "any writes after index %d would be lost. To accept the loss, add --accept-loss"
              .formatted(reply.getMirror().getAppliedIndex()));
    }
    PromoteMirrorReply done = commit(reply.addAllWarnings(warnings(sourceAvailable)));
    result = done;
    LOG.warn(
        "this mirror of cluster {} was promoted at index {}, and continues as the new cluster {}",
        state.groupId(),
        done.getMirror().getAppliedIndex(),
        done.getGroupId());
    committed.complete(done.getGroupId());
    return done;
  }

  private boolean isSourceAvailable() {
    boolean responded = false;
    for (CompletableFuture<ClusterStatus> probe : source.probeUpstreams(SOURCE_TIMEOUT)) {
      ClusterStatus status = probe.exceptionally(_ -> ClusterStatus.getDefaultInstance()).join();
      if (!status.getGroupId().isEmpty() && status.getGroupId().equals(state.groupId())) {
        if (hasLeader(status)) {
          return true;
        }
        responded = true;
      }
    }
    return !responded && isRecentlyConfirmed();
  }

  private static boolean hasLeader(ClusterStatus status) {
    return status.getWritable()
        || status.getNodesList().stream()
            .filter(NodeStatus::getReachable)
            .anyMatch(NodeStatus::getLeaderReady);
  }

  /** Detects a leader whose status is slow, which happens while other members do not respond. */
  private boolean isRecentlyConfirmed() {
    MirrorStatus status = reporter.mirror();
    return !status.getUpstream().isEmpty()
        && !status.getState().equals(MirrorStatusReporter.DISCONNECTED)
        && status.hasStalenessMs()
        && status.getStalenessMs() < SOURCE_TIMEOUT.toMillis() / 2;
  }

  /** Finds the problems that would keep the node from starting as a member after the commit. */
  private void requirePromotable() {
    requireUsableData();
    try {
      PortCheck.check(config.asPromotedMirror());
    } catch (StartupException | ConfigException e) {
      throw refused("it could not start as a member: " + e.getMessage());
    }
  }

  private void requireUsableData() {
    Optional<String> reason = state.notServingReason();
    if (reason.isPresent()) {
      throw refused(reason.get());
    }
  }

  private PromoteMirrorReply.Builder recoveryPoint() {
    // The clock is read first, so that a delay can only make the reported time earlier.
    long nowMs = System.currentTimeMillis();
    MirrorStatus status = reporter.mirror();
    var reply = PromoteMirrorReply.newBuilder().setMirror(status);
    return status.hasStalenessMs()
        ? reply.setCompleteUntilMs(nowMs - status.getStalenessMs())
        : reply;
  }

  private PromoteMirrorReply commit(PromoteMirrorReply.Builder reply) {
    Path root = config.dataDir();
    long generation = state.local().generation();
    reply.setGroupId(UUID.randomUUID().toString());
    try {
      Engine engine =
          state.local().query(open -> open).orElseThrow(() -> new IOException(REPLACED));
      TermIndex position = MirrorConversion.prepare(engine, state.groupId(), state.directory());
      if (state.local().generation() != generation) {
        throw new IOException(REPLACED);
      }
      if (position.index() != reply.getMirror().getAppliedIndex()) {
        reply.getMirrorBuilder().clearDigest();
      }
      reply.getMirrorBuilder().setTerm(position.term()).setAppliedIndex(position.index());
      MirrorPromotionFile.write(root, reply.build());
    } catch (IOException | RuntimeException e) {
      // If only the final fsync failed, the next start would still complete the promotion.
      if (!MirrorPromotionFile.existsIn(root)) {
        discardFiles();
        boolean expected = e instanceof IOException || e instanceof StorageException;
        throw refused(expected ? String.valueOf(e.getMessage()) : e.toString());
      }
      LOG.warn("the promotion may not survive a power failure yet", e);
    }
    return reply.build();
  }

  private void discardFiles() {
    try {
      MirrorConversion.discard(state.directory());
    } catch (IOException e) {
      LOG.warn("cannot delete the files of the failed promotion", e);
    }
  }

  private List<String> warnings(boolean sourceAvailable) {
    List<String> warnings = new ArrayList<>();
    if (sourceAvailable) {
      warnings.add("The original cluster still has a leader, so a promotion needs --force.");
    }
    warnings.add(
        "Nothing fences the original cluster. If it runs again, both clusters accept writes; keep"
            + " it stopped, or keep clients away from it.");
    warnings.add(
        "Restart clients with the endpoint %s. The new cluster refuses the connections, sessions and consistency tokens of the original one."
            .formatted(config.grpcAddress()));
    warnings.add(
        "Other mirrors stay with the original cluster. To move one, restart it with mirror.upstreams: %s and an empty node.data_dir."
            .formatted(config.grpcAddress()));
    warnings.add(
        "The new cluster has one voter. To add more, start nodes with empty data directories and members: %s=%s."
            .formatted(config.nodeName(), config.grpcAddress()));
    if (security.mirrorCertificateWarning().isPresent()) {
      warnings.add(
          "Other nodes cannot join until this node's mirror certificate is replaced with a node"
              + " certificate (`quorate certs create --renew --node NAME=HOST`).");
    }
    return warnings;
  }

  private RequestException refused(String reason) {
    return RequestException.refused(config.nodeName() + " was not promoted: " + reason);
  }

  /** Waits for a promotion in progress, which uses the data directory. */
  @Override
  public synchronized void close() {}
}
