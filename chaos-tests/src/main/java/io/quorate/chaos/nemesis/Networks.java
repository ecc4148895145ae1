package io.quorate.chaos.nemesis;

import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Network;
import io.quorate.chaos.nemesis.Nemesis.Mending;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** What happens between nodes, and between one and its clients. */
final class Networks {
  private static final int LOST_PERCENT = 30;
  private static final int SLOW_KILOBITS = 400;
  private static final Duration DELAY = Duration.ofMillis(10);
  private static final Duration JITTER = Duration.ofMillis(40);
  private static final int MOST_FLAP_MS = 1_500;
  private static final int RESETS = 5;

  private Networks() {}

  static List<Nemesis> all() {
    return List.of(
        of("leader-alone", FaultImpact.ONE, Networks::leaderAlone),
        of("minority-cut-off", FaultImpact.MINORITY, Networks::minority).gradual(),
        of("bridge", FaultImpact.ONE, Networks::bridge).gradual(),
        of("one-way", FaultImpact.ONE, Networks::oneWay).gradual(),
        of("flapping", FaultImpact.ONE, Networks::flapping).gradual(),
        of("reset-links", FaultImpact.NONE, Networks::resetting),
        of("refusing-firewall", FaultImpact.ONE, Networks::refusing),
        of("lossy", FaultImpact.ONE, Networks::lossy).gradual(),
        of("slow-link", FaultImpact.ONE, Networks::slow).gradual(),
        of("delayed", FaultImpact.ONE, Networks::delayed).gradual(),
        of("lost-replies", FaultImpact.NONE, Networks::lostReplies).gradual());
  }

  private static Nemesis of(String name, FaultImpact toll, Nemesis.Strike strike) {
    return Nemesis.of(name, FaultMechanism.NETWORK, toll, strike);
  }

  private static Network network(NemesisContext arena) {
    return arena.network().orElseThrow();
  }

  private static Mending healing(NemesisContext arena, ClusterNode victim) {
    return () -> {
      network(arena).heal();
      arena.release(victim);
    };
  }

  /** Until there is another: then two take themselves for the leader, or one just did. */
  private static Mending leaderAlone(NemesisContext arena) throws Exception {
    var victim = arena.takeLeader();
    var healing = healing(arena, victim);
    network(arena).isolate(victim, arena.cluster().nodes());
    try {
      arena.awaitOtherLeader(victim);
    } catch (AssertionError e) {
      healing.mend();
      throw e;
    }
    return healing;
  }

  /** The largest minority, and its members still see one another. */
  private static Mending minority(NemesisContext arena) {
    var nodes = arena.cluster().nodes();
    var first = arena.takeAny();
    var inside =
        nodes.stream()
            .filter(node -> node != first && !arena.busy().contains(node))
            .limit((nodes.size() - 1) / 2 - 1)
            .toList();
    for (var node : nodes) {
      if (node != first && !inside.contains(node)) {
        network(arena).cut(first, node);
        inside.forEach(member -> network(arena).cut(member, node));
      }
    }
    return healing(arena, first);
  }

  /** The leader and another do not see each other; all others see both. */
  private static Mending bridge(NemesisContext arena) {
    var one = arena.takeLeader();
    var other = arena.takeFollower();
    network(arena).cut(one, other);
    return () -> {
      arena.release(other);
      healing(arena, one).mend();
    };
  }

  /** Nothing that one node sends arrives; or nothing that is sent to it. */
  private static Mending oneWay(NemesisContext arena) {
    var victim = arena.takeLeader();
    var mute = arena.random().nextBoolean();
    for (var other : arena.cluster().nodes()) {
      if (other != victim && mute) {
        network(arena).cutOneWay(victim, other);
      } else if (other != victim) {
        network(arena).cutOneWay(other, victim);
      }
    }
    return healing(arena, victim);
  }

  /**
   * All links between the leader and the others break, again and again, and can be made anew at
   * once.
   */
  private static Mending resetting(NemesisContext arena) throws Exception {
    var leader = arena.cluster().leader();
    for (var reset = 0; reset < RESETS; reset++) {
      for (var other : arena.cluster().nodes()) {
        if (other != leader) {
          network(arena).reset(other, leader, leader.port());
          network(arena).reset(leader, other, other.port());
        }
      }
      Thread.sleep(arena.random().nextInt(MOST_FLAP_MS) / RESETS);
    }
    return () -> {};
  }

  /** To all others the leader's process looks gone, while it leads and they hear from it. */
  private static Mending refusing(NemesisContext arena) {
    var victim = arena.takeLeader();
    for (var other : arena.cluster().nodes()) {
      if (other != victim) {
        network(arena).refuse(other, victim, victim.port());
      }
    }
    return healing(arena, victim);
  }

  private static Mending lossy(NemesisContext arena) {
    var victim = arena.takeAny();
    network(arena).lose(victim, LOST_PERCENT);
    return healing(arena, victim);
  }

  private static Mending slow(NemesisContext arena) {
    var victim = arena.takeFollower();
    network(arena).slow(victim, SLOW_KILOBITS);
    return () -> {
      network(arena).unslow(victim);
      arena.release(victim);
    };
  }

  /** Packets come late, and not in the order in which they were sent. */
  private static Mending delayed(NemesisContext arena) {
    var victim = arena.takeAny();
    network(arena).delay(victim, DELAY, JITTER, arena.random().split());
    return () -> {
      network(arena).undelay(victim);
      arena.release(victim);
    };
  }

  /** Cut off and back, again and again, for times around that of an election. */
  private static Mending flapping(NemesisContext arena) {
    var victim = arena.takeLeader();
    var mending =
        againAndAgain(
            arena,
            () -> network(arena).isolate(victim, arena.cluster().nodes()),
            network(arena)::heal);
    return () -> {
      mending.mend();
      arena.release(victim);
    };
  }

  /** The leader does what clients ask, and they do not hear of it: their connections break then. */
  private static Mending lostReplies(NemesisContext arena) {
    var leader = arena.cluster().leader();
    return againAndAgain(
        arena,
        () -> network(arena).mute(leader, leader.port()),
        () -> network(arena).unmute(leader, leader.port()));
  }

  /** Strikes and mends in turns, for times around that of an election, until it is mended. */
  private static Mending againAndAgain(NemesisContext arena, Runnable strike, Runnable mend) {
    var random = arena.random().split();
    var stop = new CountDownLatch(1);
    var failure = new AtomicReference<@Nullable Throwable>();
    var thread =
        Thread.ofPlatform()
            .name("flapping")
            .start(
                () -> {
                  try {
                    do {
                      strike.run();
                      stop.await(random.nextInt(MOST_FLAP_MS), TimeUnit.MILLISECONDS);
                      mend.run();
                    } while (!stop.await(random.nextInt(MOST_FLAP_MS), TimeUnit.MILLISECONDS));
                  } catch (Throwable e) {
                    failure.set(e);
                  }
                });
    return () -> {
      stop.countDown();
      thread.join();
      var failed = failure.get();
      if (failed != null) {
        throw new AssertionError("the network could not be cut or healed", failed);
      }
    };
  }
}
