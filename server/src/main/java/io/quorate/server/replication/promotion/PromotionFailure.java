package io.quorate.server.replication.promotion;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;

/** Tells how the cluster stands when a take-over has failed after members were sealed for it. */
final class PromotionFailure {
  private PromotionFailure() {}

  /**
   * Blocks for a look at the members.
   *
   * @param wanted name of the member that was to be the primary; empty = none
   * @param founded the last epoch that a member was told to found; 0 = none
   * @param cost further sentences on what an epoch that was founded has cost
   */
  static RequestException of(
      PromotionRpc steps, String wanted, long founded, String cost, RequestException trouble) {
    String why = trouble.error().getMessage();
    if (Thread.currentThread().isInterrupted()) {
      return unknown("the take-over stopped half-way: " + why);
    }
    MemberStates now;
    try {
      now = steps.look(PromotionRpc.BUSY);
    } catch (RequestException blind) {
      return unknown("the take-over stopped half-way: " + why);
    }
    if (!now.serves(now.leader())) {
      return unknown(
          "the take-over stopped half-way, and no member that answers takes writes: "
              + why
              + wayOut(now));
    }
    String leader = now.name(now.leader());
    if (now.group().epoch() < founded) {
      return unknown(
          "the take-over stopped half-way: %s. %s takes writes, and so may a member that does not answer and was to found epoch %d: stop one of them"
              .formatted(why, leader, founded));
    }
    if (wanted.isEmpty() || wanted.equals(leader) || now.last().elected()) {
      return unknown(
          "the take-over stopped half-way: %s. %s leads now%s".formatted(why, leader, cost));
    }
    return RequestException.of(
        ErrorCode.ABANDONED,
        Outcome.NOT_APPLIED,
        "%s has not become the primary: %s. %s is the primary now, in epoch %d%s"
            .formatted(wanted, why, leader, now.group().epoch(), cost));
  }

  /** A further sentence on what gets sealed members going; empty where none waits. */
  static String wayOut(MemberStates now) {
    if (!now.isAnySealed() || now.serves(now.leader())) {
      return "";
    }
    if (now.loss().isNone()) {
      return ". The members go on by themselves after some seconds; if not, their logs say why";
    }
    return ". The members go on by themselves once %s can be asked. Else stop what is missing for good, then quorate %s --accept-loss"
        .formatted(
            now.names(now.silent()),
            now.last().elected()
                ? "recover apply"
                : "replication promote --node " + now.best().getName());
  }

  private static RequestException unknown(String message) {
    return RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, message);
  }
}
