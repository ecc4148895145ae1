package io.quorate.chaos.nemesis;

import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.chaos.nemesis.Nemesis.Healer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Nemeses that inject network faults between nodes, or between a node and its clients. */
final class NetworkNemeses {
  private static final int LOST_PERCENT = 30;
  private static final int SLOW_KILOBITS = 400;
  private static final Duration DELAY = Duration.ofMillis(10);
  private static final Duration JITTER = Duration.ofMillis(40);
  private static final int MAX_FLAP_MS = 1_500;
  private static final int RESETS = 5;

  private NetworkNemeses() {}

  static List<Nemesis> all() {
    return List.of(
        of("leader-alone", FaultImpact.ONE, NetworkNemeses::isolateLeader),
        of("minority-cut-off", FaultImpact.MINORITY, NetworkNemeses::minority).gradual(),
        of("bridge", FaultImpact.ONE, NetworkNemeses::bridge).gradual(),
        of("one-way", FaultImpact.ONE, NetworkNemeses::oneWay).gradual(),
        of("flapping", FaultImpact.ONE, NetworkNemeses::flapping).gradual(),
        of("reset-links", FaultImpact.NONE, NetworkNemeses::resetConnections),
        of("refusing-firewall", FaultImpact.ONE, NetworkNemeses::rejectConnections),
        of("lossy", FaultImpact.ONE, NetworkNemeses::lossy).gradual(),
        of("slow-link", FaultImpact.ONE, NetworkNemeses::slow).gradual(),
        of("delayed", FaultImpact.ONE, NetworkNemeses::delayed).gradual(),
        of("lost-replies", FaultImpact.NONE, NetworkNemeses::lostReplies).gradual());
  }

  private static Nemesis of(String name, FaultImpact impact, Nemesis.Injector injector) {
    return Nemesis.of(name, FaultMechanism.NETWORK, impact, injector);
  }

  private static VirtualNetwork network(NemesisContext context) {
    return context.network().orElseThrow();
  }

  private static Healer healAndRelease(NemesisContext context, ClusterNode victim) {
    return () -> {
      network(context).heal();
      context.release(victim);
    };
  }

  /**
   * Partitions the leader from all other nodes and waits until they elect a new leader. When this
   * method returns, the old leader either still considers itself the leader or has only just
   * stepped down.
   */
  private static Healer isolateLeader(NemesisContext context) throws Exception {
    var victim = context.reserveLeader();
    var healer = healAndRelease(context, victim);
    network(context).isolate(victim, context.cluster().nodes());
    try {
      context.cluster().awaitOtherLeader(victim);
    } catch (AssertionError e) {
      healer.heal();
      throw e;
    }
    return healer;
  }

  /**
   * Partitions as many nodes as possible from the rest of the cluster while leaving a majority
   * connected. The partitioned nodes can still reach each other.
   */
  private static Healer minority(NemesisContext context) {
    var nodes = context.cluster().nodes();
    var first = context.reserveAny();
    var minorityPeers =
        nodes.stream()
            .filter(node -> node != first && !context.reserved().contains(node))
            .limit((nodes.size() - 1) / 2 - 1)
            .toList();
    for (var node : nodes) {
      if (node != first && !minorityPeers.contains(node)) {
        network(context).cut(first, node);
        minorityPeers.forEach(member -> network(context).cut(member, node));
      }
    }
    return healAndRelease(context, first);
  }

  /**
   * Creates a bridge partition: the leader and one follower cannot reach each other, but all other
   * nodes can reach both.
   */
  private static Healer bridge(NemesisContext context) {
    var one = context.reserveLeader();
    var other = context.reserveFollower();
    network(context).cut(one, other);
    return () -> {
      context.release(other);
      healAndRelease(context, one).heal();
    };
  }

  /**
   * Creates an asymmetric partition that drops either all outbound or all inbound peer traffic of
   * the leader.
   */
  private static Healer oneWay(NemesisContext context) {
    var victim = context.reserveLeader();
    var dropOutbound = context.random().nextBoolean();
    for (var other : context.cluster().nodes()) {
      if (other != victim && dropOutbound) {
        network(context).cutOneWay(victim, other);
      } else if (other != victim) {
        network(context).cutOneWay(other, victim);
      }
    }
    return healAndRelease(context, victim);
  }

  /**
   * Repeatedly resets all connections between the leader and the other nodes. The nodes can
   * reconnect immediately.
   */
  private static Healer resetConnections(NemesisContext context) throws Exception {
    var leader = context.cluster().leader();
    for (var reset = 0; reset < RESETS; reset++) {
      for (var other : context.cluster().nodes()) {
        if (other != leader) {
          network(context).reset(other, leader, leader.port());
          network(context).reset(leader, other, other.port());
        }
      }
      Thread.sleep(context.random().nextInt(MAX_FLAP_MS) / RESETS);
    }
    return () -> {};
  }

  /**
   * Makes a firewall reject the followers' connections to the leader. The followers conclude that
   * the leader's process has died, although the leader is running and its own messages still reach
   * them.
   */
  private static Healer rejectConnections(NemesisContext context) {
    var victim = context.reserveLeader();
    for (var other : context.cluster().nodes()) {
      if (other != victim) {
        network(context).reject(other, victim, victim.port());
      }
    }
    return healAndRelease(context, victim);
  }

  private static Healer lossy(NemesisContext context) {
    var victim = context.reserveAny();
    network(context).dropPackets(victim, LOST_PERCENT);
    return healAndRelease(context, victim);
  }

  private static Healer slow(NemesisContext context) {
    var victim = context.reserveFollower();
    network(context).limitOutbound(victim, SLOW_KILOBITS);
    return () -> {
      network(context).removeOutboundLimit(victim);
      context.release(victim);
    };
  }

  /** Delays and reorders the packets of one node. */
  private static Healer delayed(NemesisContext context) {
    var victim = context.reserveAny();
    network(context).delay(victim, DELAY, JITTER, context.random().split());
    return () -> {
      network(context).removeDelay(victim);
      context.release(victim);
    };
  }

  /**
   * Repeatedly partitions the leader from the other nodes and reconnects it. The intervals are
   * random and about as long as a leader election.
   */
  private static Healer flapping(NemesisContext context) {
    var victim = context.reserveLeader();
    var flapper =
        flap(
            context,
            () -> network(context).isolate(victim, context.cluster().nodes()),
            network(context)::heal);
    return () -> {
      flapper.heal();
      context.release(victim);
    };
  }

  /**
   * Drops the leader's responses to clients while it keeps executing their requests, and then
   * resets the client connections.
   */
  private static Healer lostReplies(NemesisContext context) {
    var leader = context.cluster().leader();
    return flap(
        context,
        () -> network(context).dropResponses(leader, leader.port()),
        () -> network(context).restoreResponses(leader, leader.port()));
  }

  /**
   * Alternately injects and heals a fault on a background thread until the returned healer is
   * called. The intervals are random and about as long as a leader election.
   */
  private static Healer flap(NemesisContext context, Runnable inject, Runnable heal) {
    var random = context.random().split();
    var stop = new CountDownLatch(1);
    var failure = new AtomicReference<@Nullable Throwable>();
    var thread =
        Thread.ofPlatform()
            .name("flapping")
            .start(() -> {
              try {
                do {
                  inject.run();
                  stop.await(random.nextInt(MAX_FLAP_MS), TimeUnit.MILLISECONDS);
                  heal.run();
                } while (!stop.await(random.nextInt(MAX_FLAP_MS), TimeUnit.MILLISECONDS));
              } catch (Throwable e) {
                failure.set(e);
              }
            });
    return () -> {
      stop.countDown();
      thread.join();
      var failed = failure.get();
      if (failed != null) {
        throw new AssertionError("failed to inject or heal a network fault", failed);
      }
    };
  }
}
