package io.quorate.server.replication.promotion;

import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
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

/** Real seats and take-overs on logs that a test sets by hand. The first member is the primary. */
final class FakeMembers implements AutoCloseable {
  private final List<Member> all = new ArrayList<>();

  /** Runs when a member has answered another one's seal, before that goes on. */
  volatile Runnable afterSeal = () -> {};

  /** Asked when a member has taken a step for another one. */
  volatile Predicate<TakeOverRequest> losesAnswer = _ -> false;

  FakeMembers(Path folder, int count, String mode) {
    for (int i = 1; i <= count; i++) {
      all.add(new Member("n" + i, folder.resolve("n" + i)));
    }
    String groupId = UUID.randomUUID().toString();
    for (Member member : all) {
      member.knows(groupId, mode, all);
      member.directory.enter(member.group);
    }
  }

  /** From 1. */
  Member get(int number) {
    return all.get(number - 1);
  }

  List<String> serving() {
    return all.stream().filter(Member::serves).map(member -> member.address.name()).toList();
  }

  boolean isAnySealed() {
    return all.stream().anyMatch(member -> member.up && member.sealed);
  }

  private CompletableFuture<TakeOverReply> ask(
      String address, TakeOverRequest request, Duration patience) {
    Member asked = all.stream().filter(each -> each.address.grpc().equals(address)).findAny().get();
    if (asked.frozen && patience.compareTo(PromotionRpc.BUSY) > 0) {
      return new CompletableFuture<TakeOverReply>()
          .orTimeout(patience.toMillis(), TimeUnit.MILLISECONDS);
    }
    if (!asked.up || asked.frozen || asked.isSlowerThan(patience)) {
      return CompletableFuture.failedFuture(RequestException.unavailable("no answer"));
    }
    TakeOverReply reply = asked.seat.answer(request);
    if (request.hasSeal()) {
      afterSeal.run();
    }
    asked.frozen = asked.freezesAfter.test(request);
    return losesAnswer.test(request)
        ? CompletableFuture.failedFuture(RequestException.unavailable("no answer"))
        : CompletableFuture.completedFuture(reply);
  }

  @Override
  public void close() {
    all.forEach(member -> member.directory.close());
  }

  @SuppressWarnings("NullAway.Init") // once all members are there
  final class Member implements PromotionParticipant {
    final PeerAddress address;
    final DataDirectory directory;
    volatile boolean up = true;

    /** It never responds. To save time, requests with a short timeout fail immediately. */
    volatile boolean frozen;

    volatile Predicate<TakeOverRequest> freezesAfter = _ -> false;

    /** What its next answer takes. */
    volatile Duration takes = Duration.ZERO;

    /** The version that it knows all members to apply; 0 simulates a node of an older version. */
    volatile int entryVersion = Entry.VERSION;

    volatile Runnable onSeal = () -> {};
    volatile TermIndex end = new TermIndex(1, 10);
    volatile GroupSpec group;
    private volatile ReplicaSet replicas;
    private volatile boolean sealed;
    private final PromotionAcceptor seat;
    final PromotionCoordinator takeOver;

    Member(String name, Path folder) {
      directory = DataDirectory.open(folder, "staged", name);
      address = new PeerAddress(directory.nodeId(), name, name + ":1", name + ":2", name + ":3");
      seat = new PromotionAcceptor(name, directory, this);
      takeOver = new PromotionCoordinator(seat, address, FakeMembers.this::ask, same -> same);
    }

    private boolean isSlowerThan(Duration patience) {
      if (takes.compareTo(patience) > 0) {
        return true;
      }
      takes = Duration.ZERO;
      return false;
    }

    /** Its log says that these are the members. */
    void knows(String groupId, String mode, List<Member> members) {
      Member first = members.getFirst();
      group =
          new GroupSpec(
              groupId,
              1,
              members.stream()
                  .map(each -> GroupSpec.Member.of(each.address, each.equals(first)))
                  .toList());
      Set<String> ids = members.stream().map(each -> each.address.id()).collect(Collectors.toSet());
      replicas =
          new ReplicaSet(first.address.id(), ids, mode.equals("async") ? 1 : 2, mode, 1, false);
    }

    PromotionReply promote(String node, boolean acceptLoss) {
      return takeOver.promote(
          PromotionRequest.newBuilder().setNode(node).setAcceptLoss(acceptLoss).build());
    }

    private boolean serves() {
      return up && !frozen && !sealed && replicas.primary().equals(address.id());
    }

    @Override
    public Optional<GroupSpec> group() {
      return Optional.of(group);
    }

    @Override
    public Optional<GroupSpec> remembered() {
      return group();
    }

    @Override
    public Optional<Standing> standing() {
      return Optional.of(
          new Standing(group, end, end, List.of(replicas), serves(), "", Set.of(), entryVersion));
    }

    @Override
    public void yieldTo(String replica, Duration limit) {}

    @Override
    public void seal() {
      sealed = true;
      onSeal.run();
    }

    @Override
    public boolean canGoOn(GroupSpec next) {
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
      EpochHistory lineage = Objects.requireNonNull(next.lineage());
      group = next;
      replicas = lineage.founding();
      end = new TermIndex(next.termBefore() + 1, lineage.begins().index() + 1);
      sealed = false;
    }
  }
}
