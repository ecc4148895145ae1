package io.quorate.harness.load;

/** What failures are counted by. A get changes nothing, so its outcome is never unknown. */
record FailureCategory(OperationKind kind, String code, boolean unknown) {
  static FailureCategory of(OperationKind kind, Failure failure) {
    return new FailureCategory(
        kind, failure.code(), failure.unknown() && kind == OperationKind.PUT);
  }
}
