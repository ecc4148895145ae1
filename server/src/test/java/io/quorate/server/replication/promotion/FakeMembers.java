package io.quorate.server.replication.promotion;

import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.storage.datadir.DataDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A group of members with real promotion acceptors and coordinators, but fake logs that the test
 * sets directly. The first member is the primary.
 */
final class FakeMembers implements AutoCloseable {
  private final List<Member> all = new ArrayList<>();

  /**
   * A hook that runs after a member has handled a seal request (to stop accepting entries for a
   * promotion) and before the coordinator receives the response.
   */
  volatile Runnable afterSeal = () -> {};

  /**
   * Decides whether the response to a remote request is dropped after the member has handled the
   * request.
   */
  volatile Predicate<PromotionStepRequest> dropsResponse = _ -> false;

  FakeMembers(Path dataDir, int count, String mode) {
    for (int i = 1; i <= count; i++) {
      all.add(new Member("n" + i, dataDir.resolve("n" + i)));
    }
    String groupId = UUID.randomUUID().toString();
    for (Member member : all) {
      member.setMembers(groupId, mode, all);
      member.directory.enter(member.group);
    }
  }

  /** Returns the member with the given number, starting at 1. */
  Member get(int number) {
    return all.get(number - 1);
  }

  List<String> serving() {
    return all.stream().filter(Member::acceptsWrites).map(member -> member.address.name()).toList();
  }

  boolean isAnySealed() {
    return all.stream().anyMatch(member -> member.up && member.sealed);
  }

  private CompletableFuture<PromotionStepReply> send(
      String address, PromotionStepRequest request, Duration timeout) {
    Member recipient =
        all.stream().filter(member -> member.address.grpc().equals(address)).findAny().get();
    if (recipient.frozen && timeout.compareTo(PromotionRpcClient.BUSY_TIMEOUT) > 0) {
      return new CompletableFuture<PromotionStepReply>()
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }
    if (!recipient.up || recipient.frozen || recipient.isSlowerThan(timeout)) {
      return CompletableFuture.failedFuture(RequestException.unavailable("no response"));
    }
    PromotionStepReply reply = recipient.acceptor.handle(request);
    if (request.hasSeal()) {
      afterSeal.run();
    }
    recipient.frozen = recipient.freezesAfter.test(request);
    return dropsResponse.test(request)
        ? CompletableFuture.failedFuture(RequestException.unavailable("no response"))
        : CompletableFuture.completedFuture(reply);
  }

  @Override
  public void close() {
    all.forEach(member -> member.directory.close());
  }

  @SuppressWarnings("NullAway.Init") // The fields cannot be initialized until all members exist.
  final class Member implements PromotionParticipant {
    final PeerAddress address;
    final DataDirectory directory;
    volatile boolean up = true;

    /**
     * Whether the member never responds. To save time, requests with a short timeout fail
     * immediately.
     */
    volatile boolean frozen;

    volatile Predicate<PromotionStepRequest> freezesAfter = _ -> false;

    /** The simulated latency of the member's next response. */
    volatile Duration latency = Duration.ZERO;

    volatile String unfitReason = "";
    volatile Runnable onSeal = () -> {};
    volatile TermIndex end = new TermIndex(1, 10);

    /** The last applied entry, or null if the member has applied its whole log. */
    volatile @Nullable TermIndex applied;

    volatile GroupSpec group;
    private volatile ReplicaSet replicas;
    private volatile boolean sealed;
    private volatile List<ReplicaSet> earlierSets = List.of();
    private final PromotionAcceptor acceptor;
    final PromotionCoordinator coordinator;

    Member(String name, Path dataDir) {
      directory = DataDirectory.open(dataDir, "staged", name);
      address = new PeerAddress(directory.nodeId(), name, name + ":1", name + ":2", name + ":3");
      acceptor = new PromotionAcceptor(name, directory, this);
      coordinator =
          new PromotionCoordinator(acceptor, address, FakeMembers.this::send, same -> same);
    }

    private boolean isSlowerThan(Duration timeout) {
      if (latency.compareTo(timeout) > 0) {
        return true;
      }
      latency = Duration.ZERO;
      return false;
    }

    /** Sets the cluster membership and replication mode that this member's fake log contains. */
    void setMembers(String groupId, String mode, List<Member> members) {
      Member first = members.getFirst();
      group =
          new GroupSpec(
              groupId,
              1,
              members.stream()
                  .map(member -> GroupSpec.Member.of(member.address, member.equals(first)))
                  .toList());
      Set<String> ids =
          members.stream().map(member -> member.address.id()).collect(Collectors.toSet());
      replicas =
          new ReplicaSet(first.address.id(), ids, mode.equals("async") ? 1 : 2, mode, 1, false);
    }

    /** Makes this a member of a leaderless consensus cluster in which n4 is replacing n3. */
    void beginReplacingVoter() {
      earlierSets = List.of(voters(1, 2, 3));
      replicas = voters(1, 2, 4);
      sealed = true;
    }

    /** Makes this a member of a leaderless consensus cluster in which n4 is leaving the voters. */
    void beginRemovingVoter() {
      earlierSets = List.of(voters(1, 2, 3, 4));
      replicas = voters(1, 2, 3);
      sealed = true;
    }

    private ReplicaSet voters(Integer... numbers) {
      Set<String> ids =
          Stream.of(numbers).map(number -> get(number).address.id()).collect(Collectors.toSet());
      return ReplicaSet.ofVoters(get(1).address.id(), ids, false, 1);
    }

    PromotionReply promote(String node, boolean acceptLoss) {
      return coordinator.promote(
          new Promotion(Promotion.Kind.REPLACE, node, acceptLoss, false, Duration.ofMinutes(1)));
    }

    /** Returns the message of a dry run. */
    String plan(String node) {
      return coordinator
          .promote(new Promotion(Promotion.Kind.REPLACE, node, false, true, Duration.ofMinutes(1)))
          .getMessage();
    }

    void setWriteQuorum(int quorum) {
      replicas =
          new ReplicaSet(
              replicas.primary(),
              replicas.members(),
              quorum,
              replicas.mode(),
              replicas.syncQuorum(),
              false,
              replicas.epoch());
    }

    private boolean acceptsWrites() {
      return up && !frozen && !sealed && replicas.primary().equals(address.id());
    }

    @Override
    public Optional<GroupSpec> group() {
      return Optional.of(group);
    }

    @Override
    public Optional<GroupSpec> storedGroup() {
      return group();
    }

    @Override
    public Optional<ParticipantState> participantState() {
      return Optional.of(
          new ParticipantState(
              group,
              end,
              Objects.requireNonNullElse(applied, end),
              Stream.concat(earlierSets.stream(), Stream.of(replicas)).toList(),
              acceptsWrites(),
              unfitReason,
              Set.of()));
    }

    @Override
    public void yieldTo(String replica, Duration limit) {}

    @Override
    public void seal() {
      sealed = true;
      onSeal.run();
    }

    @Override
    public boolean canContinueIn(GroupSpec next) {
      return true;
    }

    @Override
    public void leave() {}

    @Override
    public boolean hasLeader() {
      return true;
    }

    @Override
    public void stopCopying() {}

    @Override
    public void entriesAfter(long index, Consumer<Entry> taker) {}

    @Override
    public void enter(GroupSpec next) {
      EpochHistory history = Objects.requireNonNull(next.history());
      group = next;
      replicas = history.initialSet();
      earlierSets = List.of();
      applied = null;
      end = new TermIndex(next.termBefore() + 1, history.startPosition().index() + 1);
      sealed = false;
    }
  }
}
