package io.quorate.client;

import java.time.Duration;
import java.util.Optional;

/**
 * A replica becomes the primary.
 *
 * @param from name of the primary before
 * @param to name of the replica
 * @param done false = it was only planned
 * @param epoch of the cluster after it; each new primary begins one
 * @param unavailable nobody took writes for so long, at most; where nobody did before the request,
 *     from the request on
 * @param message in words, with what is lost
 * @param pending only in the plan of a recovery
 */
public record PromotionResult(
    String from,
    String to,
    boolean done,
    long epoch,
    Duration unavailable,
    String message,
    Optional<UncommittedWrites> pending) {}
