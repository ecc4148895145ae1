package io.quorate.chaos.nemesis;

import io.quorate.chaos.Await;
import io.quorate.chaos.TestLog;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.nemesis.Nemesis.Healer;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.List;

/**
 * Nemeses that perform administrative operations, such as leadership transfers and membership
 * changes, under load.
 */
final class AdminNemeses {
  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(5);
  private static final int REPETITIONS = 3;

  private AdminNemeses() {}

  static List<Nemesis> all() {
    return List.of(
        Nemesis.of("step-downs", FaultMechanism.ADMIN, FaultImpact.NONE, AdminNemeses::stepDowns),
        Nemesis.of("transfers", FaultMechanism.ADMIN, FaultImpact.NONE, AdminNemeses::transfers),
        Nemesis.of(
            "demote-and-promote", FaultMechanism.ADMIN, FaultImpact.ONE, AdminNemeses::demote));
  }

  private static Healer stepDowns(NemesisContext context) {
    for (var i = 0; i < REPETITIONS; i++) {
      attempt("step-down", () -> context.cluster().client().admin().stepDown());
      context.cluster().leader();
    }
    return () -> {};
  }

  private static Healer transfers(NemesisContext context) {
    for (var i = 0; i < REPETITIONS; i++) {
      var target = context.reserveFollower();
      attempt(
          "transfer to " + target,
          () ->
              context
                  .cluster()
                  .client()
                  .admin()
                  .transferLeadership(target.name(), TRANSFER_TIMEOUT));
      context.release(target);
    }
    return () -> {};
  }

  /**
   * Runs a leadership transfer. If the transfer is rejected or times out, the failure is only
   * logged, because it does not harm the cluster.
   */
  private static void attempt(String description, Runnable call) {
    try {
      call.run();
    } catch (QuorateException e) {
      TestLog.line("%s: %s", description, String.valueOf(e.getMessage()));
    }
  }

  private static Healer demote(NemesisContext context) {
    var victim = context.reserveFollower();
    var admin = context.cluster().client().admin();
    retryUntil(
        context,
        "demote " + victim,
        () -> admin.demoteNode(victim.name()),
        () -> !isVoter(context, victim));
    return () -> {
      retryUntil(
          context,
          "promote " + victim,
          () -> admin.promoteNode(victim.name()),
          () -> isVoter(context, victim));
      context.release(victim);
    };
  }

  private static boolean isVoter(NemesisContext context, ClusterNode node) {
    return context.cluster().status(node).voter();
  }

  /**
   * Retries an admin call until {@code done} returns true. The client does not retry admin calls
   * automatically, so the caller has to check whether a call took effect.
   */
  private static void retryUntil(
      NemesisContext context, String description, Runnable call, Await.Probe<Boolean> done) {
    Await.until(
        description,
        Cluster.TIMEOUT,
        () -> {
          if (!done.call()) {
            call.run();
          }
          return done.call();
        },
        context.cluster()::describe);
  }
}
