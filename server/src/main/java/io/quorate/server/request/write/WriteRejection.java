package io.quorate.server.request.write;

import io.quorate.proto.v1.ErrorCode;

/**
 * The reason why the leader currently rejects writes.
 *
 * @param growthOnly whether only writes that increase disk usage are rejected
 */
public record WriteRejection(ErrorCode code, String reason, boolean growthOnly) {}
