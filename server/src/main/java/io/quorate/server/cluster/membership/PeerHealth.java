package io.quorate.server.cluster.membership;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.bootstrap.HelloClient;
import io.quorate.server.cluster.status.StatusProbe;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** What the leader knows of its peers: who answers, who keeps up, and who is gone for good. */
public final class PeerHealth {
  /**
   * Within this of the commit index a peer has caught up: what is missing flows in well under a
   * second.
   */
  public static final long CAUGHT_UP_ENTRIES = 1000;

  private static final Duration IN_TOUCH = Duration.ofSeconds(1);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(1);

  private final Replicator replicator;
  private final HelloClient client;
  private final StatusProbe probe;
  private final Supplier<Identity> self;

  private final Duration replaceAfter;

  /** Members that this leader has never heard, and since when it knows that. */
  private final Map<String, Long> unheard = new ConcurrentHashMap<>();

  /**
   * @param replaceAfter how long a silent member keeps its place against another node of its name
   */
  public PeerHealth(
      Replicator replicator,
      HelloClient client,
      StatusProbe probe,
      Supplier<Identity> self,
      Duration replaceAfter) {
    this.replicator = replicator;
    this.client = client;
    this.probe = probe;
    this.self = self;
    this.replaceAfter = replaceAfter;
    replicator.onLeadershipChange(unheard::clear);
  }

  String cluster() {
    return self.get().getCluster();
  }

  /**
   * Whether the peer answered the leader within the last second, or the time in which it should
   * have; the leader itself always.
   */
  public boolean isInTouch(String id) {
    return id.equals(replicator.self()) || repliedWithin(id, replicator.silence(IN_TOUCH));
  }

  /** How many committed entries the peer's log is not known to have; 0 for the leader. */
  public long behind(String id) {
    return id.equals(replicator.self())
        ? 0
        : Math.max(0, replicator.commitIndex() - Math.max(-1, replicator.matchIndex(id)));
  }

  /**
   * Whether the peer is in touch and its log is known to reach the configuration in force, as well
   * as nearly the commit index. That configuration is younger than the peer's membership and than
   * this leader's election, so the log has all that was acknowledged before. The distance alone
   * would let a peer without any data pass while the log is short.
   */
  public boolean isCaughtUp(String id) {
    return isInTouch(id)
        && (id.equals(replicator.self())
            // First what it has: that is forgotten with each election, before the other changes.
            || replicator.matchIndex(id) >= replicator.configurationIndex())
        && behind(id) <= CAUGHT_UP_ENTRIES;
  }

  /**
   * Whether the peer says now that its state holds the configuration in force. One that is about to
   * open a checkpoint does not, though its log may go on from there already; nor does one that was
   * wiped after it had acknowledged everything. Blocks up to a second.
   */
  boolean hasApplied(String id) {
    try {
      return probe.ask(id, ANSWER_TIMEOUT).join().getAppliedIndex()
          >= replicator.configurationIndex();
    } catch (CompletionException | CancellationException silent) {
      return false;
    }
  }

  /** Those of the peers that are in touch. */
  public Set<String> inTouch(Iterable<String> ids) {
    Set<String> found = new HashSet<>();
    for (String id : ids) {
      if (isInTouch(id)) {
        found.add(id);
      }
    }
    return found;
  }

  /**
   * Why this peer keeps its place against another node of its name; empty when it is gone for good.
   * An address that answers under another id proves that, however recent the last append reply is:
   * each directory has one process, and that one is not there any more. Silence proves nothing
   * before it has lasted long enough, for a node that restarts is silent, too. Blocks up to a
   * second.
   */
  public Optional<String> keepsPlace(PeerAddress peer) {
    Optional<HelloReply> answer = hello(peer.grpc());
    if (answer.isPresent()) {
      return answer.get().getSelf().getNodeId().equals(peer.id())
          ? Optional.of(
              "%s is alive elsewhere: at %s as %s; stop it, or give the new node another name"
                  .formatted(peer.name(), peer.grpc(), peer.id()))
          : Optional.empty();
    }
    Duration absence = absence(peer.id());
    return absence.compareTo(replaceAfter) >= 0
        ? Optional.empty()
        : Optional.of(
            "%s, at %s as %s, has been silent for %d s and may come back; its place is free after %d s (membership.replace_after), or at once with: quorate node remove %s"
                .formatted(
                    peer.name(),
                    peer.grpc(),
                    peer.id(),
                    absence.toSeconds(),
                    replaceAfter.toSeconds(),
                    peer.id()));
  }

  /**
   * Whether another identity answers under the peer's name at its address. A node of another name
   * proves nothing: the peer may have moved. Blocks up to a second.
   */
  boolean isWiped(PeerAddress peer) {
    boolean nameUnknown = peer.name().equals(peer.id());
    return hello(peer.grpc())
        .map(HelloReply::getSelf)
        .filter(other -> !other.getNodeId().equals(peer.id()))
        .filter(other -> nameUnknown || other.getName().equals(peer.name()))
        .isPresent();
  }

  /** As far as this leader can know: it does not count what was before it. */
  private Duration absence(String id) {
    long now = System.nanoTime();
    return replicator
        .sinceLastReply(id)
        .orElseGet(() -> Duration.ofNanos(now - unheard.computeIfAbsent(id, same -> now)));
  }

  /** What answers at this address, if anything does within a second. */
  public Optional<HelloReply> hello(String address) {
    return ask(address, false);
  }

  /** The same, and a node that belongs to nothing yet asks this one to join. */
  Optional<HelloReply> invite(String address) {
    return ask(address, true);
  }

  private Optional<HelloReply> ask(String address, boolean invites) {
    if (address.isEmpty()) {
      return Optional.empty();
    }
    HelloRequest request =
        HelloRequest.newBuilder().setFrom(self.get()).setInvites(invites).build();
    try {
      return Optional.of(client.hello(address, request, ANSWER_TIMEOUT).join());
    } catch (CompletionException | CancellationException silent) {
      return Optional.empty();
    }
  }

  /**
   * Tells whoever listens at these addresses who this node is, and where. Blocks up to a second.
   */
  void greet(Stream<String> addresses) {
    Identity me = self.get();
    HelloRequest request = HelloRequest.newBuilder().setFrom(me).build();
    CompletableFuture<?>[] replies =
        addresses
            .distinct()
            .filter(address -> !address.isEmpty() && !address.equals(me.getGrpc()))
            .map(
                address ->
                    client
                        .hello(address, request, ANSWER_TIMEOUT)
                        .handle((reply, silent) -> silent == null))
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(replies).join();
  }

  private boolean repliedWithin(String id, Duration limit) {
    return replicator.sinceLastReply(id).filter(since -> since.compareTo(limit) < 0).isPresent();
  }

  /** Since the peer's last append reply; very long when there was none. */
  public Duration silence(String id) {
    return replicator.sinceLastReply(id).orElse(Duration.ofDays(1));
  }
}
