package io.quorate.harness.load;

/**
 * The category under which a load test counts a failed operation. {@code unknown} is true if the
 * operation may have been applied despite the failure. It is always false for a get, which has no
 * side effects.
 */
record FailureCategory(OperationKind kind, String code, boolean unknown) {
  static FailureCategory of(OperationKind kind, OperationFailure failure) {
    return new FailureCategory(
        kind, failure.code(), failure.unknown() && kind == OperationKind.PUT);
  }
}
