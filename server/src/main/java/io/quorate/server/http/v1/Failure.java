package io.quorate.server.http.v1;

import org.jspecify.annotations.Nullable;

/**
 * The JSON body of every error response.
 *
 * @param error the message, which describes the problem and how to fix it
 * @param code the name of an error code in error.proto
 * @param outcome whether a write took effect: NOT_APPLIED, APPLIED or UNKNOWN
 * @param node the name of the node that produced the error
 * @param leader the gRPC address of the leader, if the node knows it
 * @param currentRevision for a failed condition, the actual revision, which is "0" if the key or
 *     document does not exist
 * @param currentVersion for a failed condition, the actual version
 * @param observedRevision for a failed condition, the cluster's revision when it was evaluated
 * @param command the command to run on the node's machine, if the node accepts the request only
 *     with its own certificate
 */
public record Failure(
    String error,
    String code,
    String outcome,
    @Nullable String node,
    @Nullable String leader,
    @Nullable String currentRevision,
    @Nullable Long currentVersion,
    @Nullable String observedRevision,
    @Nullable String command) {}
