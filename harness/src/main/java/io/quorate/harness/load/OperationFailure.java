package io.quorate.harness.load;

/**
 * Describes why an operation failed.
 *
 * @param code the error code under which the failure is counted
 * @param unknown whether a put may have been applied despite the failure
 */
public record OperationFailure(String code, boolean unknown) {}
