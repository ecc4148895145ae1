package io.quorate.server.node.group;

import io.quorate.command.Command;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerFrame.KindCase;
import io.quorate.server.api.Deadline;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.replication.consistency.ConfigurationChecker;
import io.quorate.server.replication.consistency.ConsistencyChecker;
import io.quorate.server.replication.consistency.ScrubCoordinator;
import io.quorate.server.replication.consistency.ScrubParticipant;
import io.quorate.server.request.write.Proposer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the checks that verify that all members have the same data: comparisons of data digests and
 * Raft configurations between members, and scrubs (full scans of the stored data).
 */
final class ConsistencyChecks {
  private static final Duration COMPARE_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration ABANDONED_SCRUB_INTERVAL = Duration.ofSeconds(2);

  final ConsistencyChecker checker;
  final ConfigurationChecker configurations;
  final ScrubCoordinator scrub;

  private final GroupCoreComponents core;
  private final ScrubParticipant scrubSnapshot;

  ConsistencyChecks(GroupCoreComponents core, LeaderStepDownHandler leadership) {
    this.core = core;
    this.checker =
        core.resources.add(
            new ConsistencyChecker(
                core.replicator,
                core.state,
                this::proposeDigestMark,
                leadership::haltForWrongData,
                core.config.get(ReplicationSettings.CORRUPT_CHECK_INTERVAL),
                System::nanoTime));
    this.configurations = new ConfigurationChecker(core.replicator, core.state);
    this.scrubSnapshot =
        core.resources.add(new ScrubParticipant(core.state, leadership::haltForWrongData));
    this.scrub =
        core.resources.add(
            new ScrubCoordinator(
                core.replicator,
                core.state,
                this::compare,
                this::proposeDigestMark,
                checker,
                core.config.get(ReplicationSettings.SCRUB_INTERVAL),
                scrubSnapshot,
                core.memberCache::isWitness,
                core.ticker));

    core.dispatcher.onRequest(
        KindCase.COMPARE,
        (_, frame) ->
            scrubSnapshot
                .handle(frame.getCompare())
                .thenApply(PeerFrame.newBuilder()::setCompareReply));
    core.metrics
        .replication()
        .divergence(() -> checker.dispute().isPresent() || core.state.haltReason() != null);
    core.metrics.replication().configurationMismatches(core.replicator, configurations::mismatches);
    core.statusFields.add(
        status -> status.addAllConfigurationMismatches(configurations.mismatches()));
  }

  void start() {
    checker.start();
    core.every(ABANDONED_SCRUB_INTERVAL, scrubSnapshot);
  }

  /**
   * Proposes a log entry that makes every member record a digest of its data when it applies the
   * entry. The future completes with the entry's index.
   */
  private CompletableFuture<Long> proposeDigestMark() {
    return core.proposer
        .propose(new Command.DigestMark(), Deadline.after(GroupCoreComponents.PROPOSAL_TIMEOUT))
        .thenApply(Proposer.ProposalResult::entryIndex);
  }

  private CompletableFuture<CompareReply> compare(String member, CompareRequest step) {
    return member.equals(core.replicator.self())
        ? scrubSnapshot.handle(step)
        : core.peerConnections
            .request(
                member,
                PeerFrame.newBuilder().setCompare(step).build(),
                Deadline.after(COMPARE_TIMEOUT))
            .thenApply(PeerFrame::getCompareReply);
  }
}
