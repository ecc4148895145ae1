package io.quorate.server.cluster.bootstrap;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.cluster.FakeNetwork;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.peer.DiscoveryClient;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BootstrapTest {
  private final FakeNetwork network = new FakeNetwork();

  private final class Node {
    final FakeIdentity identity;
    final BootstrapState state;
    final DiscoveryService hello;
    final Bootstrap bootstrap;

    Node(NodeProfile profile, String id) {
      identity = new FakeIdentity(id, false);
      state = new BootstrapState(profile, identity);
      hello = new DiscoveryService(profile, identity, state);
      bootstrap = new Bootstrap(profile, identity, state, network);
      network.onHello(profile.grpc(), hello::hello);
    }
  }

  @Test
  void threeNodesBootstrapOneCluster() throws Exception {
    List<Node> nodes = new ArrayList<>();
    for (String name : List.of("n3", "n1", "n2")) {
      nodes.add(new Node(BootstrapDecisionTest.profile(name, "n1", "n2", "n3"), "id-" + name));
    }
    Set<GroupSpec> entered = new HashSet<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<GroupSpec> group :
          threads.invokeAll(
              nodes.stream().<Callable<GroupSpec>>map(node -> node.bootstrap::run).toList(),
              20,
              TimeUnit.SECONDS)) {
        entered.add(group.get());
      }
    }
    assertEquals(1, entered.size(), entered::toString);
    assertEquals(3, entered.iterator().next().voters().size());
  }

  @Test
  void emptyNodeRetriesAfterARejectionAndJoinsAsALearner() throws Exception {
    GroupSpec group =
        new GroupSpec(
            "g",
            1,
            List.of(
                GroupSpec.Member.of(BootstrapDecisionTest.profile("n1").address("id-n1"), true)));
    Node n1 = new Node(BootstrapDecisionTest.profile("n1", "n1", "n2"), "id-n1");
    n1.identity.enter(group);
    AtomicInteger joinRequests = new AtomicInteger();
    network.onJoin(
        "n1:0",
        request -> {
          if (joinRequests.incrementAndGet() == 1) {
            return JoinReply.newBuilder()
                .setError(RequestException.refused("not yet").error())
                .build();
          }
          Identity from = request.getFrom();
          List<GroupSpec.Member> members = new ArrayList<>(group.peers());
          members.add(
              new GroupSpec.Member(
                  from.getNodeId(),
                  from.getName(),
                  from.getGrpc(),
                  from.getRaft(),
                  from.getHttp(),
                  false));
          return JoinReply.newBuilder().setGroup(new GroupSpec("g", 1, members).toProto()).build();
        });
    Node n2 = new Node(BootstrapDecisionTest.profile("n2", "n1", "n2"), "id-n2");
    GroupSpec joined = n2.bootstrap.run();
    assertEquals(2, joinRequests.get());
    assertFalse(joined.peer("id-n2").orElseThrow().voter());
    assertEquals(joined, n2.identity.enteredGroup().orElseThrow());
  }

  @Test
  void advisesNoFailoverIfTheLeaderRespondsButAdvertisesAnUnreachableAddress() {
    var primary = BootstrapDecisionTest.profile("n1");
    var group = new GroupSpec("g", 1, List.of(GroupSpec.Member.of(primary.address("id-n1"), true)));
    var self = primary.identity("id-n1", false).toBuilder().setGroup(group.toProto());
    var reply = HelloReply.newBuilder().setSelf(self.setGrpc("127.0.0.1:7400"));
    HelloReply withoutLeader = reply.build();
    network.onHello("n1:0", _ -> reply.setLeaderGrpc("127.0.0.1:7400").build());
    Node n2 = new Node(BootstrapDecisionTest.profile("n2", "n1", "n2"), "id-n2");
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<GroupSpec> started = threads.submit(n2.bootstrap::run);
      try {
        await().until(() -> n2.bootstrap.reason().contains("127.0.0.1:7400"));
        assertTrue(n2.bootstrap.reason().contains("set advertise_host on n1"));
        assertFalse(n2.bootstrap.reason().contains("failover"));
        network.onHello("n1:0", _ -> withoutLeader);
        await().until(() -> n2.bootstrap.reason().contains("quorate failover"));
      } finally {
        started.cancel(true);
      }
    }
  }

  @Test
  void namesTheMembersWhoseHostNamesDoNotResolve() {
    Node n1 = new Node(BootstrapDecisionTest.profile("n1", "n1", "n2", "n3"), "id-n1");
    network.unresolved.add("n3:0");
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<GroupSpec> started = threads.submit(n1.bootstrap::run);
      try {
        await().until(() -> n1.bootstrap.reason().contains("resolve the host name of n3:0;"));
        network.unresolved.clear();
        await().until(() -> n1.bootstrap.reason().equals("waiting for n2 (n2:0), n3 (n3:0)"));
      } finally {
        started.cancel(true);
      }
    }
  }

  @Test
  void startupFailsOnConflictingMemberLists() {
    Node n1 = new Node(BootstrapDecisionTest.profile("n1", "n1", "n2"), "id-n1");
    new Node(BootstrapDecisionTest.profile("n2", "n2", "n3"), "id-n2");
    String message =
        String.valueOf(assertThrows(StartupException.class, n1.bootstrap::run).getMessage());
    assertTrue(
        message.contains("[n1=n1:0, n2=n2:0]") && message.contains("[n2=n2:0, n3=n3:0]"), message);
  }

  /**
   * Starts the given members as part of a different cluster, and returns a node n1 that is
   * configured with n1, n2 and n3 as its members.
   */
  private Node nodeAmongForeignMembers(String... others) {
    for (String name : others) {
      Node other = new Node(BootstrapDecisionTest.profile(name, "n1", "n2", "n3"), name);
      other.identity.enter(group("theirs"));
    }
    Node n1 = new Node(BootstrapDecisionTest.profile("n1", "n1", "n2", "n3"), "n1");
    n1.identity.enter(group("ours"));
    n1.identity.recordInitialMembers(List.of("n1", "n2=n2:0", "n3=n3:0"));
    return n1;
  }

  /** Returns a group of n1, n2 and n3, so that different clusters have the same member names. */
  private static GroupSpec group(String id) {
    return new GroupSpec(
        id,
        1,
        Stream.of("n1", "n2", "n3")
            .map(name -> GroupSpec.Member.of(FakeReplicator.peer(name), true))
            .toList());
  }

  @Test
  void startupFailsOnTheDirectoryOfAnotherClusterWithTheSameName() {
    Node n1 = nodeAmongForeignMembers("n2", "n3");
    String message =
        String.valueOf(assertThrows(StartupException.class, n1.bootstrap::run).getMessage());
    assertEquals(
        "data directory /data/n1 belongs to another cluster named \"c\": its group is ours, but the"
            + " group of n2 and n3 is theirs. Correct node.data_dir, or start this node with a new,"
            + " empty directory to join that group (keep the current directory until you are sure"
            + " that its data is not needed). If the directory is correct, check members or"
            + " replication.primary_address",
        message);
  }

  @Test
  void oneMemberWithAForeignDirectoryDoesNotBlockStartup() throws Exception {
    assertEquals("ours", nodeAmongForeignMembers("n2").bootstrap.run().groupId());
  }

  /**
   * Returns a node n1 that is configured with three members, but whose data directory belongs to a
   * single-node cluster.
   */
  private Node nodeWithSingleNodeDirectory() {
    Node n1 = new Node(BootstrapDecisionTest.profile("n1", "n1", "n2", "n3"), "n1");
    n1.identity.enter(
        new GroupSpec("alone", 1, List.of(GroupSpec.Member.of(FakeReplicator.peer("n1"), true))));
    return n1;
  }

  private void startMember(String name, String group) {
    Node node = new Node(BootstrapDecisionTest.profile(name, "n1", "n2", "n3"), name);
    node.identity.enter(group(group));
  }

  @Test
  void unconfirmedDirectoryWaitsForTheConfiguredMembers() throws Exception {
    Node n1 = nodeWithSingleNodeDirectory();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<GroupSpec> started = threads.submit(n1.bootstrap::run);
      await().until(() -> n1.bootstrap.reason().contains("n2 (n2:0), n3 (n3:0)"));
      startMember("n2", "theirs");
      await().until(() -> n1.bootstrap.reason().contains("n2 reported group theirs"));
      assertFalse(started.isDone());
      startMember("n3", "theirs");
      var failure = assertThrows(ExecutionException.class, () -> started.get(20, TimeUnit.SECONDS));
      assertTrue(
          String.valueOf(failure.getMessage()).contains("Correct node.data_dir"),
          failure::getMessage);
    }
  }

  @Test
  void detectsAClusterMismatchWhenMembersRespondAfterStartup() throws Exception {
    Node n1 = nodeAmongForeignMembers();
    n1.bootstrap.run();
    assertEquals(Optional.empty(), n1.bootstrap.clusterMismatch());
    startMember("n2", "theirs");
    startMember("n3", "theirs");
    assertTrue(n1.bootstrap.clusterMismatch().orElseThrow().contains("n2 and n3 is theirs"));
  }

  @Test
  void removedNodeFailsToStartAndReportsWhy() throws Exception {
    FakeReplicator others = new FakeReplicator("n2").voters("n2", "n3").lead(7);
    Node n2 = new Node(BootstrapDecisionTest.profile("n2", "n1", "n2", "n3"), "n2");
    n2.identity.enter(group("group"));
    n2.hello.onGroupStarted(others, from -> {});
    Node late = new Node(BootstrapDecisionTest.profile("n1", "n1", "n2", "n3"), "n1");
    late.identity.enter(group("group"));
    late.identity.recordInitialMembers(List.of("n1", "n2=n2:0", "n3=n3:0"));
    network.onJoin(
        "n2:0",
        request ->
            JoinReply.newBuilder()
                .setRemoved(true)
                .setError(RequestException.refused("n1 was removed").error())
                .build());
    for (int start = 0; start < 2; start++) {
      StartupException rejection = assertThrows(StartupException.class, late.bootstrap::run);
      assertTrue(rejection.isRetired(), rejection::toString);
      assertEquals("n1 was removed", late.bootstrap.reason());
      // Stop the peer, so that the second start must rely on the locally stored removal marker.
      network.stopNode(FakeReplicator.peer("n2"));
    }
  }

  @Test
  void leaderDecidesWhetherANodeMissingFromALaterEpochMayRejoin() {
    Node late = new Node(BootstrapDecisionTest.profile("n4", "n1"), "n4");
    GroupSpec first = group("group").withLearner(FakeReplicator.peer("n4"));
    GroupSpec later = new GroupSpec("group", 2, group("group").peers());
    GroupSpec admitted = later.withLearner(FakeReplicator.peer("n4"));
    Supplier<ErrorCode> failure =
        () ->
            assertThrows(RequestException.class, () -> late.bootstrap.rejoin(later))
                .error()
                .getCode();
    network.onJoin("n1:0", _ -> JoinReply.newBuilder().setGroup(first.toProto()).build());
    assertEquals(ErrorCode.UNAVAILABLE, failure.get(), "a former primary does not count");
    JoinReply rejection =
        JoinReply.newBuilder().setError(RequestException.refused("no").error()).build();
    network.onJoin("n2:0", _ -> rejection);
    assertEquals(ErrorCode.UNAVAILABLE, failure.get(), "a rejection is retryable");
    network.onJoin("n2:0", _ -> JoinReply.newBuilder().setGroup(admitted.toProto()).build());
    assertEquals(admitted, late.bootstrap.rejoin(later));
    assertEquals(Optional.empty(), late.identity.removalReason());
    network.onJoin("n2:0", _ -> rejection.toBuilder().setRemoved(true).build());
    assertEquals(ErrorCode.REFUSED, failure.get());
    assertEquals(Optional.of("no"), late.identity.removalReason());
  }

  /**
   * The joining node contacts the leader first and then the other members, in case leadership has
   * moved.
   */
  @Test
  void notLeaderErrorsDoNotHideTheLeadersRejection() throws Exception {
    for (String name : List.of("n1", "n2")) {
      new Node(BootstrapDecisionTest.profile(name, "n1", "n2", "n3"), name)
          .identity.enter(group("group"));
    }
    network.onJoin(
        "n1:0",
        request ->
            JoinReply.newBuilder()
                .setError(RequestException.refused("n3 is already running; stop it").error())
                .build());
    AtomicInteger joinRequests = new AtomicInteger();
    network.onJoin(
        "n2:0",
        request -> {
          joinRequests.incrementAndGet();
          return JoinReply.newBuilder()
              .setError(RequestException.notLeader("n1:0", "this node is not the leader").error())
              .build();
        });
    Node n3 = new Node(BootstrapDecisionTest.profile("n3", "n1", "n2", "n3"), "another");
    Thread starting =
        Thread.startVirtualThread(
            () -> assertThrows(InterruptedException.class, n3.bootstrap::run));
    // A second join request to n2 shows that n3 has tried every member at least once.
    await().until(() -> joinRequests.get() >= 2);
    String reason = n3.bootstrap.reason();
    starting.interrupt();
    starting.join();
    assertTrue(reason.endsWith("n3 is already running; stop it"), reason);
  }

  @Test
  void nodeWithoutMembersJoinsTheClusterThatInvitesIt() throws Exception {
    Node n4 = new Node(BootstrapDecisionTest.profile("n4"), "n4");
    Node n2 = new Node(BootstrapDecisionTest.profile("n2", "n1", "n2", "n3"), "n2");
    n2.identity.enter(group("group"));
    network.onJoin(
        "n2:0",
        request -> {
          List<GroupSpec.Member> members = new ArrayList<>(group("group").peers());
          members.add(GroupSpec.Member.of(FakeReplicator.peer("n4"), false));
          return JoinReply.newBuilder()
              .setGroup(new GroupSpec("group", 1, members).toProto())
              .build();
        });
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<GroupSpec> joined = threads.submit(n4.bootstrap::run);
      await().until(() -> n4.bootstrap.reason().contains("no members are configured"));
      Identity inviter = BootstrapDecisionTest.profile("n2").identity("n2", false);
      n4.hello.hello(
          HelloRequest.newBuilder()
              .setFrom(inviter.toBuilder().setCluster("another"))
              .setInvites(true)
              .build());
      assertFalse(joined.isDone());
      n4.hello.hello(HelloRequest.newBuilder().setFrom(inviter).setInvites(true).build());
      assertEquals("group", joined.get(20, TimeUnit.SECONDS).groupId());
    }
  }

  /**
   * The original primary is configured with itself as the only member. After losing its disk, it
   * must join its surviving replicas instead of bootstrapping a new cluster.
   */
  @Test
  void wipedBootstrapNodeJoinsTheClusterThatContactsIt() throws Exception {
    startMember("n2", "group");
    network.onJoin(
        "n2:0",
        request ->
            JoinReply.newBuilder()
                .setGroup(
                    group("group")
                        .with(List.of(GroupSpec.Member.of(FakeReplicator.peer("new"), false)))
                        .toProto())
                .build());
    Node n1 = new Node(BootstrapDecisionTest.profile("n1", "n1"), "new");
    n1.bootstrap.onListening(Duration.ofSeconds(20));
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<GroupSpec> started = threads.submit(n1.bootstrap::run);
      await().until(() -> n1.bootstrap.reason().contains("membership.bootstrap_delay"));
      n1.state.onPeerConnected("group", "n2:0");
      assertEquals("group", started.get(20, TimeUnit.SECONDS).groupId());
    }
  }

  @Test
  void theBootstrapDelayStartsOnlyOnceThePortHasServedACall() {
    var firstCall = new CompletableFuture<HelloReply>();
    var slow =
        new DiscoveryClient() {
          @Override
          public CompletableFuture<HelloReply> hello(
              String to, HelloRequest request, Duration timeout) {
            return firstCall;
          }

          @Override
          public CompletableFuture<JoinReply> join(
              String to, JoinRequest request, Duration timeout) {
            return network.join(to, request, timeout);
          }
        };
    NodeProfile profile = BootstrapDecisionTest.profile("n1", "n1");
    var identity = new FakeIdentity("new", false);
    var bootstrap = new Bootstrap(profile, identity, new BootstrapState(profile, identity), slow);
    bootstrap.onListening(Duration.ofNanos(1));
    var started = new FutureTask<>(bootstrap::run);
    Thread starting = Thread.ofPlatform().daemon().start(started);
    await().until(() -> started.isDone() || starting.getState() == Thread.State.WAITING);
    assertEquals(Optional.empty(), identity.enteredGroup());
    firstCall.complete(HelloReply.getDefaultInstance());
    await().until(() -> identity.enteredGroup().isPresent());
  }

  @Test
  void newSingleNodeClusterDetectsAnExistingClusterAtItsAddress() throws Exception {
    Node n1 = new Node(BootstrapDecisionTest.profile("n1", "n1"), "new");
    n1.bootstrap.run();
    n1.state.onPeerConnected(n1.identity.enteredGroup().orElseThrow().groupId(), "n3:0");
    assertEquals(Optional.empty(), n1.bootstrap.clusterMismatch());
    startMember("n2", "group");
    n1.state.onPeerConnected("group", "n2:0");
    String reason = n1.bootstrap.clusterMismatch().orElseThrow();
    assertTrue(reason.startsWith("n2 at n2:0 has data of another cluster \"c\""), reason);
  }

  @Test
  void grownSingleNodeClusterStartsOnceAMajorityConfirmsIt() throws Exception {
    startMember("n3", "alone");
    assertEquals("alone", nodeWithSingleNodeDirectory().bootstrap.run().groupId());
  }

  @Test
  void wipedSoleMemberDoesNotOverruleMembersWithData() throws Exception {
    Node n1 = new Node(BootstrapDecisionTest.profile("n1", "n1"), "new");
    n1.identity.enter(
        new GroupSpec(
            "recreated", 1, List.of(new GroupSpec.Member("new", "n1", "n1:0", "", "", true))));
    Node n2 = new Node(BootstrapDecisionTest.profile("n2", "n1"), "n2");
    n2.identity.enter(group("ours"));
    n2.identity.recordInitialMembers(List.of("n1=n1:0"));
    assertEquals("ours", n2.bootstrap.run().groupId());
  }

  @Test
  void runningMemberReportsTheCurrentMembershipAndLeader() {
    Node n1 = new Node(BootstrapDecisionTest.profile("n1"), "n1");
    n1.identity.enter(
        new GroupSpec("group", 1, List.of(GroupSpec.Member.of(FakeReplicator.peer("n1"), true))));
    var replicator =
        new FakeReplicator("n1")
            .members(List.of(FakeReplicator.peer("n1")), List.of(FakeReplicator.peer("n2")));
    replicator.become(new Leadership(Role.LEADER, 7, "n1", true));
    List<String> callers = new ArrayList<>();
    n1.hello.onGroupStarted(replicator, from -> callers.add(from.getName()));
    var reply =
        n1.hello.hello(
            HelloRequest.newBuilder().setFrom(Identity.newBuilder().setName("n2")).build());
    assertEquals("n1:0", reply.getLeaderGrpc());
    assertEquals(List.of("n2"), callers);
    GroupSpec reported = GroupSpec.of(reply.getSelf().getGroup());
    assertTrue(
        reported.peer("n1").orElseThrow().voter() && !reported.peer("n2").orElseThrow().voter());
  }
}
