package io.quorate.server.request.write;

import io.quorate.proto.v1.ErrorCode;

/**
 * Why a leader takes no writes now.
 *
 * @param growthOnly what needs no more space than it frees is taken all the same
 */
public record WriteRejection(ErrorCode code, String why, boolean growthOnly) {}
