package io.quorate.server.cluster.bootstrap;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.api.UnresolvedHostException;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.peer.DiscoveryClient;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.NodeIdentity;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which Raft group a starting node belongs to. The node resumes the group recorded in
 * its data directory, joins an existing group, or bootstraps a new group with the other initial
 * members.
 */
public final class Bootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
  private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(1);

  /**
   * How long a restarting node waits for the other members to respond to its Hello (discovery)
   * requests.
   */
  private static final Duration RESTART_HELLO_TIMEOUT = Duration.ofMillis(500);

  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(5);

  private final NodeProfile profile;
  private final NodeIdentity identity;
  private final BootstrapState state;
  private final DiscoveryClient client;
  private volatile String reason = "";

  /**
   * Whether this node has verified that its data directory and the members in its configuration
   * belong to the same cluster.
   */
  private volatile boolean confirmed;

  /**
   * The time until which a node that is configured as the only initial member waits to be contacted
   * by an existing cluster before it bootstraps a new one.
   */
  private volatile CompletableFuture<Deadline> listenDeadline =
      CompletableFuture.completedFuture(Deadline.after(Duration.ZERO));

  /** The latest response from {@code replication.primary_address}, or null if there was none. */
  private volatile @Nullable HelloReply primaryAddressReply;

  /** The addresses whose host names did not resolve when the members were last queried. */
  private volatile List<String> unresolved = List.of();

  private long loggedAt = System.nanoTime() - LOG_INTERVAL.toNanos();

  public Bootstrap(
      NodeProfile profile, NodeIdentity identity, BootstrapState state, DiscoveryClient client) {
    this.profile = profile;
    this.identity = identity;
    this.state = state;
    this.client = client;
  }

  /**
   * Signals that this node's ports are now open.
   *
   * @param timeout how long a sole initial member waits to be contacted by an existing cluster
   *     before it bootstraps a new one
   */
  public void onListening(Duration timeout) {
    if (!timeout.isZero() && profile.bootstrapsAlone() && identity.enteredGroup().isEmpty()) {
      // A new JVM can need longer than the timeout for its first call, so the node calls itself.
      listenDeadline =
          client
              .hello(profile.grpc(), HelloRequest.getDefaultInstance(), JOIN_TIMEOUT)
              .handle((_, _) -> Deadline.after(timeout));
    }
  }

  /**
   * Blocks until this node's group is known and recorded in the data directory, and returns the
   * group. The node's gRPC port must serve Hello requests in the meantime. The node starts as a
   * learner if the group lists it as one.
   *
   * @throws StartupException if the configuration cannot work, or if the node was removed from its
   *     cluster
   */
  public GroupSpec run() throws InterruptedException {
    Optional<GroupSpec> formed = identity.enteredGroup();
    GroupSpec group = formed.isPresent() ? resume(formed.get()) : discover();
    LOG.info(
        "{} ({}) is starting as a {} in group {} with members {}",
        profile.name(),
        identity.nodeId(),
        role(group),
        group.groupId(),
        group.peers().stream().map(GroupSpec.Member::name).toList());
    cascadeAdvice().ifPresent(advice -> LOG.info("{}", advice));
    return group;
  }

  /**
   * Returns an explanation if {@code replication.primary_address} names a replica. That is normal
   * after a failover, but the operator may also have expected this node to follow that replica.
   */
  private Optional<String> cascadeAdvice() {
    return Optional.ofNullable(primaryAddressReply)
        .filter(reply ->
            !profile.intended().equals("witness")
                && !reply.getSelf().getIntendedRole().equals("witness"))
        .filter(reply -> !reply.getLeaderGrpc().isEmpty())
        .filter(reply -> !reply.getLeaderGrpc().equals(reply.getSelf().getGrpc()))
        .map(reply ->
            "replication.primary_address (master_address) names the replica %s. This node joined the cluster as a member, and replicates directly from the primary at %s. To cascade from %s instead, start a node that has an empty data directory with `mirror.upstreams: [%s]` in place of replication.role and replication.primary_address"
                .formatted(
                    reply.getSelf().getName(),
                    reply.getLeaderGrpc(),
                    reply.getSelf().getName(),
                    reply.getSelf().getGrpc()));
  }

  private GroupSpec discover() throws InterruptedException {
    while (profile.bootstrapsAlone()
        && profile.allowBootstrap()
        && state.inviter().isEmpty()
        && !listenDeadline.join().isPast()) {
      // Log the wait only if it is long enough for an operator to notice.
      if (listenDeadline.join().remaining().compareTo(HELLO_TIMEOUT) > 0) {
        reportWaiting(
            "the data directory is empty; waiting for an existing cluster to contact this node, and"
                + " bootstrapping a new cluster if none does within membership.bootstrap_delay");
      }
      Thread.sleep(10);
    }
    while (true) {
      Map<String, BootstrapState.TimedReply> replies =
          identity.enteredGroup().isPresent() ? Map.of() : queryMembers(HELLO_TIMEOUT);
      switch (state.decide(replies)) {
        case BootstrapDecision.Enter(var group) -> {
          confirmed = true;
          return group;
        }
        case BootstrapDecision.Fail(var message) -> throw StartupException.misconfigured(message);
        case BootstrapDecision.Wait(var message) -> reportWaiting(message);
        case BootstrapDecision.AskToJoin(var addresses) -> {
          Optional<GroupSpec> admitted = join(addresses, replies.values());
          if (admitted.isPresent()) {
            identity.recordInitialMembers(profile.memberListWithoutOwnAddress());
            identity.enter(admitted.get());
          }
        }
        case BootstrapDecision.Create found ->
            throw new IllegalStateException("bootstrap decision was not executed: " + found);
      }
      if (identity.enteredGroup().isEmpty()) {
        pause();
      }
    }
  }

  private static void pause() throws InterruptedException {
    Thread.sleep(ThreadLocalRandom.current().nextLong(50, 200));
  }

  /**
   * Verifies that the Raft group recorded in the data directory is the one that the configured
   * members belong to, and returns that group. If the member list is unchanged since the last run,
   * each member is queried only once, so unresponsive members never block a restart. Otherwise the
   * directory might belong to a different cluster, and the node waits until the members' responses
   * rule that out.
   */
  private GroupSpec resume(GroupSpec group) throws InterruptedException {
    boolean sameMembers = identity.matchesInitialMembers(profile.memberListWithoutOwnAddress());
    while (identity.removalReason().isEmpty()) {
      Map<String, HelloReply> replies = new TreeMap<>();
      queryMembers(sameMembers ? RESTART_HELLO_TIMEOUT : HELLO_TIMEOUT)
          .forEach((name, response) -> replies.put(name, response.reply()));
      DataDirectoryCheck check = check(group, replies, sameMembers);
      if (check instanceof DataDirectoryCheck.Mismatch(var message)) {
        throw StartupException.misconfigured(message);
      }
      if (check instanceof DataDirectoryCheck.Undecided(var message) && !sameMembers) {
        reportWaiting(message);
        pause();
      } else if (!isRemoved(group, replies.values())) {
        identity.recordInitialMembers(profile.memberListWithoutOwnAddress());
        return group;
      }
    }
    String message = identity.removalReason().orElseThrow();
    LOG.warn("{} ({}) is not starting: {}", profile.name(), identity.nodeId(), message);
    reason = message;
    throw StartupException.retired(message);
  }

  private DataDirectoryCheck check(
      GroupSpec group, Map<String, HelloReply> replies, boolean sameMembers) {
    DataDirectoryCheck check =
        sameMembers && profile.initialMembers().isEmpty()
            ? new DataDirectoryCheck.Confirmed()
            : DataDirectoryCheck.of(profile, identity.directory(), group, replies);
    confirmed = check instanceof DataDirectoryCheck.Confirmed;
    return check;
  }

  /**
   * Returns an error message if this node finds, after startup, that its data directory belongs to
   * a different cluster than the other members do. The node must then stop serving. This can happen
   * when members that were unresponsive at startup respond later. Once the directory has been
   * verified, the configured members are no longer queried.
   */
  public Optional<String> clusterMismatch() {
    // Look for another cluster that expects a member at this address, but only if this node is a
    // single-node cluster. With more members, it is unclear which of the two clusters is obsolete.
    Optional<GroupSpec> formed = identity.enteredGroup();
    Optional<String> second =
        formed
            .filter(own -> own.peers().size() == 1)
            .flatMap(own ->
                state
                    .foreignPeer()
                    .flatMap(foreignAddress -> findConflictingCluster(own, foreignAddress)));
    if (second.isPresent()) {
      return second;
    }
    if (confirmed || formed.isEmpty()) {
      return Optional.empty();
    }
    Map<String, HelloReply> replies = new TreeMap<>();
    queryMembers(HELLO_TIMEOUT).forEach((name, response) -> replies.put(name, response.reply()));
    return check(formed.get(), replies, true) instanceof DataDirectoryCheck.Mismatch(var message)
        ? Optional.of(message)
        : Optional.empty();
  }

  /** Returns whether {@link #clusterMismatch} has anything to check. Never blocks. */
  public boolean mayHaveMismatch() {
    return !confirmed || state.foreignPeer().isPresent();
  }

  /**
   * Returns an error message if the node at the given address belongs to a different cluster that
   * has the same name and lists a member at this node's address. Returns empty otherwise.
   */
  private Optional<String> findConflictingCluster(GroupSpec own, String foreignAddress) {
    HelloRequest request = HelloRequest.newBuilder().setFrom(self()).build();
    return awaitReply(client.hello(foreignAddress, request, HELLO_TIMEOUT))
        .map(HelloReply::getSelf)
        .filter(other -> other.getCluster().equals(profile.cluster()))
        .filter(other -> !other.getGroup().getGroupId().equals(own.groupId()))
        .filter(other ->
            GroupSpec.of(other.getGroup()).peers().stream()
                .anyMatch(peer -> peer.grpc().equals(profile.grpc())))
        .map(other ->
            "%s at %s has data of another cluster \"%s\", which lists a member at this node's address, %s. This node started with an empty data directory, found no other members, and bootstrapped its own cluster. To join the other cluster, move %s aside (it holds the only copy of the data written here) and restart this node. If the other cluster is obsolete, stop %s first"
                .formatted(
                    other.getName(),
                    foreignAddress,
                    profile.cluster(),
                    profile.grpc(),
                    identity.directory(),
                    other.getName()));
  }

  /**
   * Returns whether this node was removed from the cluster, and records the removal if so. If the
   * group no longer lists this node, the method sends a join request to the leader, which either
   * reports that the node is a former member or admits it again.
   */
  private boolean isRemoved(GroupSpec group, Collection<HelloReply> replies) {
    for (HelloReply helloReply : replies) {
      GroupSpec now = GroupSpec.of(helloReply.getSelf().getGroup());
      if (now.groupId().equals(group.groupId())
          && !helloReply.getLeaderGrpc().isEmpty()
          && now.peer(identity.nodeId()).isEmpty()) {
        Optional<JoinReply> reply =
            awaitReply(client.join(helloReply.getLeaderGrpc(), joinRequest(), JOIN_TIMEOUT));
        if (reply.filter(JoinReply::getRemoved).isPresent()) {
          identity.markRemoved(reply.get().getError().getMessage());
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Asks the leader of a later epoch to add this node as a member. This is needed if a new primary
   * was promoted while this node was joining, so that the new member list omits this node.
   *
   * @return the group, including this node
   * @throws RequestException {@code REFUSED} if the node was removed, which is also recorded in the
   *     data directory; {@code UNAVAILABLE} for any other failure
   */
  public GroupSpec rejoin(GroupSpec later) {
    String message = "no leader is responding";
    for (GroupSpec.Member member : later.peers()) {
      JoinReply reply =
          awaitReply(client.join(member.grpc(), joinRequest(), JOIN_TIMEOUT)).orElse(null);
      if (reply == null || reply.getError().getCode() == ErrorCode.NOT_LEADER) {
        continue;
      }
      if (reply.getRemoved()) {
        reason = reply.getError().getMessage();
        identity.markRemoved(reason);
        throw RequestException.refused(reason);
      }
      GroupSpec group = GroupSpec.of(reply.getGroup());
      if (reply.hasError()) {
        message = reply.getError().getMessage();
      } else if (group.groupId().equals(later.groupId()) && group.epoch() >= later.epoch()) {
        return group;
      }
    }
    throw RequestException.unavailable(
        "waiting to be admitted to epoch %d: %s".formatted(later.epoch(), message));
  }

  private String role(GroupSpec group) {
    return group.peer(identity.nodeId()).filter(GroupSpec.Member::voter).isPresent()
        ? "voter"
        : "learner";
  }

  private Map<String, BootstrapState.TimedReply> queryMembers(Duration timeout) {
    long sentAt = state.logicalTime();
    HelloRequest request = HelloRequest.newBuilder().setFrom(self()).build();
    Map<String, String> addresses = new TreeMap<>(profile.initialMembers());
    addresses.remove(profile.name());
    state.inviter().ifPresent(host -> addresses.put(host, host));
    Map<String, CompletableFuture<HelloReply>> pending = new TreeMap<>();
    addresses.forEach(
        (name, address) -> pending.put(name, client.hello(address, request, timeout)));
    Map<String, BootstrapState.TimedReply> response = new TreeMap<>();
    pending.forEach((name, reply) ->
        awaitReply(reply)
            .filter(helloReply -> isRelevant(name, helloReply))
            .ifPresent(helloReply ->
                response.put(name, new BootstrapState.TimedReply(helloReply, sentAt))));
    unresolved =
        pending.entrySet().stream()
            .filter(entry -> entry.getValue().state() == Future.State.FAILED)
            .filter(entry -> entry.getValue().exceptionNow() instanceof UnresolvedHostException)
            .map(entry -> addresses.get(entry.getKey()))
            .toList();
    response.forEach((name, timed) -> {
      if (profile.isNameless(name)) {
        primaryAddressReply = timed.reply();
      }
    });
    return response;
  }

  /**
   * Returns whether a response to a Hello (discovery) request should affect the bootstrap decision.
   * A response from a node that is not a configured member counts only if its cluster name matches,
   * because that node may belong to a cluster that used this address earlier.
   */
  private boolean isRelevant(String name, HelloReply helloReply) {
    return profile.initialMembers().containsKey(name)
        || helloReply.getSelf().getCluster().equals(profile.cluster());
  }

  /**
   * Sends a join request to each address in turn, because leadership may move in the meantime.
   * Returns the group from the first successful response, or empty if no member admitted this node.
   */
  private Optional<GroupSpec> join(
      List<String> addresses, Collection<BootstrapState.TimedReply> replies) {
    List<String> others =
        addresses.stream().filter(address -> !address.equals(profile.grpc())).toList();
    String message =
        "the cluster exists, but no leader that can admit this node was found at "
            + String.join(", ", others)
            + ". If this node was the primary, or the primary is permanently lost, run `quorate"
            + " failover`";
    for (BootstrapState.TimedReply hello : replies) {
      // A leader that responds at a configured address needs no failover.
      Identity member = hello.reply().getSelf();
      if (member.getGrpc().equals(hello.reply().getLeaderGrpc())) {
        message =
            "the leader %1$s is running, but has not admitted this node at its advertised address %2$s. If this node cannot reach it there, set advertise_host on %1$s and restart it"
                .formatted(member.getName(), member.getGrpc());
      }
    }
    for (String address : others) {
      Optional<JoinReply> reply = awaitReply(client.join(address, joinRequest(), JOIN_TIMEOUT));
      if (reply.isPresent() && reply.get().hasGroup()) {
        GroupSpec group = GroupSpec.of(reply.get().getGroup());
        if (group.peer(identity.nodeId()).filter(me -> !me.voter()).isPresent()) {
          return Optional.of(group);
        }
        message = address + " admitted this node, but not as a learner: " + group;
      } else if (reply.isPresent() && reply.get().getError().getCode() != ErrorCode.NOT_LEADER) {
        message =
            "waiting to be admitted by " + address + ": " + reply.get().getError().getMessage();
      }
    }
    reportWaiting(message);
    return Optional.empty();
  }

  private JoinRequest joinRequest() {
    return JoinRequest.newBuilder().setFrom(self()).build();
  }

  private Identity self() {
    return profile.identity(identity.nodeId(), identity.isRejoining());
  }

  private static <T> Optional<T> awaitReply(CompletableFuture<T> reply) {
    try {
      return Optional.of(reply.join());
    } catch (CompletionException | CancellationException e) {
      return Optional.empty();
    }
  }

  /**
   * Records why startup is still waiting, for status reports and the log. A new reason is logged at
   * most once per second, and an unchanged reason is repeated every five seconds.
   */
  private void reportWaiting(String cause) {
    String message =
        unresolved.isEmpty()
            ? cause
            : "%s; cannot resolve the host name of %s; check its spelling and DNS"
                .formatted(cause, String.join(", ", unresolved));
    Duration pause = message.equals(reason) ? LOG_INTERVAL : LOG_INTERVAL.dividedBy(5);
    long now = System.nanoTime();
    if (now - loggedAt >= pause.toNanos()) {
      LOG.info("{} is not serving yet: {}", profile.name(), message);
      loggedAt = now;
    }
    reason = message;
  }

  /**
   * Returns the reason why startup is waiting, for status reports. Returns an empty string until
   * the other members have been queried once.
   */
  public String reason() {
    return reason;
  }
}
