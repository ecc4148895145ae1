package io.quorate.harness.load;

/**
 * The key by which failures are grouped and counted. A get has no side effects, so its outcome is
 * never unknown.
 */
record FailureCategory(OperationKind kind, String code, boolean unknown) {
  static FailureCategory of(OperationKind kind, OperationFailure failure) {
    return new FailureCategory(
        kind, failure.code(), failure.unknown() && kind == OperationKind.PUT);
  }
}
