package io.quorate.server.cluster.bootstrap;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinReply;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.cluster.NodeProfile;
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
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the group that this node starts in: the one it is in, one that admits it, or one that it
 * founds with the initial members.
 */
public final class Bootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
  private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(1);

  /** A restart does not wait longer for members that are silent. */
  private static final Duration LOOK_ROUND = Duration.ofMillis(500);

  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration LOG_EVERY = Duration.ofSeconds(5);

  private final NodeProfile profile;
  private final NodeIdentity identity;
  private final BootstrapState standing;
  private final HelloClient client;
  private volatile String reason = "";

  /** Whether the configured members are known to be of this node's group. */
  private volatile boolean confirmed;

  /** Until then members that know this node's address may show themselves. */
  private volatile long listensUntil = System.nanoTime();

  private long loggedAt = System.nanoTime() - LOG_EVERY.toNanos();

  public Bootstrap(
      NodeProfile profile, NodeIdentity identity, BootstrapState standing, HelloClient client) {
    this.profile = profile;
    this.identity = identity;
    this.standing = standing;
    this.client = client;
  }

  /**
   * The ports are open since now.
   *
   * @param patience how long a node that would found a cluster alone waits for members that know it
   */
  public void listening(Duration patience) {
    listensUntil = System.nanoTime() + patience.toNanos();
  }

  /**
   * Blocks until the group is known and recorded in the data directory; this node's gRPC port must
   * answer Hello meanwhile. It is a learner where the group lists it as one.
   *
   * @throws StartupException when the configuration can never work, or the node was removed from
   *     its cluster
   */
  public GroupSpec run() throws InterruptedException {
    Optional<GroupSpec> formed = identity.formed();
    GroupSpec group = formed.isPresent() ? resume(formed.get()) : search();
    LOG.info(
        "{} ({}) starts as {} of group {} with {}",
        profile.name(),
        identity.nodeId(),
        role(group),
        group.groupId(),
        group.peers().stream().map(GroupSpec.Member::name).toList());
    return group;
  }

  private GroupSpec search() throws InterruptedException {
    while (profile.foundsAlone()
        && profile.allowBootstrap()
        && standing.host().isEmpty()
        && System.nanoTime() - listensUntil < 0) {
      if (listensUntil - System.nanoTime()
          > HELLO_TIMEOUT.toNanos()) { // else it is not worth a word
        explain(
            "its folder is empty, and it waits for members that know its address; when"
                + " membership.found_after is over, it founds a cluster of its own");
      }
      Thread.sleep(10);
    }
    while (true) {
      switch (standing.decide(identity.formed().isPresent() ? Map.of() : ask(HELLO_TIMEOUT))) {
        case BootstrapDecision.Enter(var group) -> {
          confirmed = true;
          return group;
        }
        case BootstrapDecision.Fail(var why) -> throw StartupException.misconfigured(why);
        case BootstrapDecision.Wait(var why) -> explain(why);
        case BootstrapDecision.AskToJoin(var addresses) -> {
          Optional<GroupSpec> admitted = join(addresses);
          if (admitted.isPresent()) {
            identity.settle(profile.companions());
            identity.enter(admitted.get());
          }
        }
        case BootstrapDecision.Found found ->
            throw new IllegalStateException("decided but not done: " + found);
      }
      if (identity.formed().isEmpty()) {
        pause();
      }
    }
  }

  private static void pause() throws InterruptedException {
    Thread.sleep(ThreadLocalRandom.current().nextLong(50, 200));
  }

  /**
   * A directory that was among these members before starts after one look, whoever is silent: a
   * restart waits for nobody. Any other one might be of another cluster, and waits until it is
   * known not to be.
   */
  private GroupSpec resume(GroupSpec group) throws InterruptedException {
    boolean wasHere = identity.wasAmong(profile.companions());
    while (identity.removed().isEmpty()) {
      Map<String, HelloReply> answers = new TreeMap<>();
      ask(wasHere ? LOOK_ROUND : HELLO_TIMEOUT)
          .forEach((name, heard) -> answers.put(name, heard.reply()));
      DirectoryCheck check = check(group, answers, wasHere);
      if (check instanceof DirectoryCheck.Refuted(var why)) {
        throw StartupException.misconfigured(why);
      }
      if (check instanceof DirectoryCheck.Open(var why) && !wasHere) {
        explain(why);
        pause();
      } else if (!isRemoved(group, answers.values())) {
        identity.settle(profile.companions());
        return group;
      }
    }
    String why = identity.removed().orElseThrow();
    LOG.warn("{} ({}) does not start: {}", profile.name(), identity.nodeId(), why);
    reason = why;
    throw StartupException.retired(why);
  }

  private DirectoryCheck check(GroupSpec group, Map<String, HelloReply> answers, boolean wasHere) {
    DirectoryCheck check =
        wasHere && profile.initialMembers().isEmpty()
            ? new DirectoryCheck.Confirmed()
            : DirectoryCheck.of(profile, identity.directory(), group, answers);
    confirmed = check instanceof DirectoryCheck.Confirmed;
    return check;
  }

  /**
   * After the start: whether the members that were silent then have answered by now that this is
   * the directory of another cluster, and how. Asks nobody once that is settled.
   */
  public Optional<String> refuted() {
    Optional<GroupSpec> formed = identity.formed();
    Optional<String> second =
        formed
            .filter(own -> own.peers().size() == 1) // else it is not known which one is over
            .flatMap(own -> standing.stranger().flatMap(stranger -> secondCluster(own, stranger)));
    if (second.isPresent()) {
      return second;
    }
    if (confirmed || formed.isEmpty()) {
      return Optional.empty();
    }
    Map<String, HelloReply> answers = new TreeMap<>();
    ask(HELLO_TIMEOUT).forEach((name, heard) -> answers.put(name, heard.reply()));
    return check(formed.get(), answers, true) instanceof DirectoryCheck.Refuted(var why)
        ? Optional.of(why)
        : Optional.empty();
  }

  /** Empty unless the stranger's cluster has the same name and a member at this node's address. */
  private Optional<String> secondCluster(GroupSpec own, String stranger) {
    HelloRequest request = HelloRequest.newBuilder().setFrom(self()).build();
    return outcome(client.hello(stranger, request, HELLO_TIMEOUT))
        .map(HelloReply::getSelf)
        .filter(other -> other.getCluster().equals(profile.cluster()))
        .filter(other -> !other.getGroup().getGroupId().equals(own.groupId()))
        .filter(
            other ->
                GroupSpec.of(other.getGroup()).peers().stream()
                    .anyMatch(peer -> peer.grpc().equals(profile.grpc())))
        .map(
            other ->
                "%s at %s has data of another cluster \"%s\", which has a member at %s, this node's address. This node found nobody when it started with an empty folder, and founded a cluster of its own. To join the other one, move %s aside (it holds the only copy of what was written here), and start this node again. If the other one is over, stop %s first"
                    .formatted(
                        other.getName(),
                        stranger,
                        profile.cluster(),
                        profile.grpc(),
                        identity.directory(),
                        other.getName()));
  }

  /**
   * Whether a leader whose group does not list this node says that it was a member once. If it was
   * not, it is admitted again.
   */
  private boolean isRemoved(GroupSpec group, Collection<HelloReply> answers) {
    for (HelloReply answer : answers) {
      GroupSpec now = GroupSpec.of(answer.getSelf().getGroup());
      if (now.groupId().equals(group.groupId())
          && !answer.getLeaderGrpc().isEmpty()
          && now.peer(identity.nodeId()).isEmpty()) {
        Optional<JoinReply> reply =
            outcome(client.join(answer.getLeaderGrpc(), joinRequest(), JOIN_TIMEOUT));
        if (reply.filter(JoinReply::getRemoved).isPresent()) {
          identity.markRemoved(reply.get().getError().getMessage());
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Asks the leader of a later epoch, which does not list this node, to admit it. The epoch may
   * have begun while this node was joining.
   *
   * @return the group with this node in it
   * @throws RequestException REFUSED when the node was removed, which is written down; else
   *     UNAVAILABLE
   */
  public GroupSpec rejoin(GroupSpec later) {
    String why = "no leader answers";
    for (GroupSpec.Member member : later.peers()) {
      JoinReply reply =
          outcome(client.join(member.grpc(), joinRequest(), JOIN_TIMEOUT)).orElse(null);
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
        why = reply.getError().getMessage();
      } else if (group.groupId().equals(later.groupId()) && group.epoch() >= later.epoch()) {
        return group;
      }
    }
    throw RequestException.unavailable(
        "waiting to be admitted to epoch %d: %s".formatted(later.epoch(), why));
  }

  private String role(GroupSpec group) {
    return group.peer(identity.nodeId()).filter(GroupSpec.Member::voter).isPresent()
        ? "voter"
        : "learner";
  }

  private Map<String, BootstrapState.Heard> ask(Duration timeout) {
    long asked = standing.asking();
    HelloRequest request = HelloRequest.newBuilder().setFrom(self()).build();
    Map<String, String> addresses = new TreeMap<>(profile.initialMembers());
    addresses.remove(profile.name());
    standing.host().ifPresent(host -> addresses.put(host, host));
    Map<String, CompletableFuture<HelloReply>> pending = new TreeMap<>();
    addresses.forEach(
        (name, address) -> pending.put(name, client.hello(address, request, timeout)));
    Map<String, BootstrapState.Heard> heard = new TreeMap<>();
    pending.forEach(
        (name, reply) ->
            outcome(reply)
                .filter(answer -> isMeant(name, answer))
                .ifPresent(answer -> heard.put(name, new BootstrapState.Heard(answer, asked))));
    return heard;
  }

  /** Whoever dials this node may be of a cluster that had the address before. */
  private boolean isMeant(String name, HelloReply answer) {
    return profile.initialMembers().containsKey(name)
        || answer.getSelf().getCluster().equals(profile.cluster());
  }

  /**
   * The first admission that is granted. Which member leads may change meanwhile, so each is asked.
   */
  private Optional<GroupSpec> join(List<String> addresses) {
    List<String> others =
        addresses.stream().filter(address -> !address.equals(profile.grpc())).toList();
    String why =
        "the cluster exists, and has no leader that admits this node, among "
            + String.join(", ", others)
            + ". If its primary was this node or is gone for good: quorate replication promote";
    for (String address : others) {
      Optional<JoinReply> reply = outcome(client.join(address, joinRequest(), JOIN_TIMEOUT));
      if (reply.isPresent() && reply.get().hasGroup()) {
        GroupSpec group = GroupSpec.of(reply.get().getGroup());
        if (group.peer(identity.nodeId()).filter(me -> !me.voter()).isPresent()) {
          return Optional.of(group);
        }
        why = address + " admitted this node, but not as a learner: " + group;
      } else if (reply.isPresent() && reply.get().getError().getCode() != ErrorCode.NOT_LEADER) {
        why = "waiting to be admitted by " + address + ": " + reply.get().getError().getMessage();
      }
    }
    explain(why);
    return Optional.empty();
  }

  private JoinRequest joinRequest() {
    return JoinRequest.newBuilder()
        .setFrom(self())
        .setAsVoter(profile.intended().equals("voter"))
        .build();
  }

  private Identity self() {
    return profile.identity(identity.nodeId(), identity.rejoins());
  }

  private static <T> Optional<T> outcome(CompletableFuture<T> reply) {
    try {
      return Optional.of(reply.join());
    } catch (CompletionException | CancellationException silent) {
      return Optional.empty();
    }
  }

  /** A new reason at most once a second, the same one every five. */
  private void explain(String why) {
    Duration pause = why.equals(reason) ? LOG_EVERY : LOG_EVERY.dividedBy(5);
    long now = System.nanoTime();
    if (now - loggedAt >= pause.toNanos()) {
      LOG.info("{} does not serve yet: {}", profile.name(), why);
      loggedAt = now;
    }
    reason = why;
  }

  /** What the node waits for, for status; empty before the first round. */
  public String reason() {
    return reason;
  }
}
