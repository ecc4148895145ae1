package io.quorate.command;

import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Rejected;

/**
 * Evaluates preconditions against the current state of a key or document. All three numbers are 0
 * if it does not exist.
 */
public record PreconditionCheck(long version, long createRevision, long revision) {
  public static final PreconditionCheck ABSENT = new PreconditionCheck(0, 0, 0);

  /** Returns whether a precondition requires nothing. */
  public static boolean isNone(Precondition precondition) {
    return !precondition.getAbsent()
        && precondition.getVersion() == 0
        && precondition.getCreateRevision() == 0
        && precondition.getRevision() == 0;
  }

  public boolean satisfies(Precondition precondition) {
    return precondition.getAbsent()
        ? version == 0
        : matches(precondition.getVersion(), version)
            && matches(precondition.getCreateRevision(), createRevision)
            && matches(precondition.getRevision(), revision);
  }

  private static boolean matches(long required, long actual) {
    return required == 0 || required == actual;
  }

  /**
   * Returns the result of an operation whose precondition is not satisfied.
   *
   * @param subject a description of the key or document
   */
  public OperationResult rejection(Precondition precondition, String subject) {
    long wantedVersion = precondition.getVersion();
    long wantedCreation = precondition.getCreateRevision();
    String found =
        version == 0
            ? "it is absent"
            : "it has version " + version + ", created at revision " + createRevision;
    String expected =
        precondition.getAbsent()
            ? "to be absent"
            : (wantedVersion == 0 ? "" : "version " + wantedVersion)
                + (wantedVersion == 0 || wantedCreation == 0 ? "" : ", ")
                + (wantedCreation == 0 ? "" : "created at revision " + wantedCreation);
    if (!matches(precondition.getRevision(), revision)) {
      expected = "at revision " + precondition.getRevision();
      found = version == 0 ? found : "it has revision " + revision;
    }
    var rejected =
        Rejected.newBuilder()
            .setCode(ErrorCode.PRECONDITION_FAILED)
            .setMessage("expected " + subject + " " + expected + "; " + found)
            .setCurrentVersion(version)
            .setCurrentRevision(revision);
    return OperationResult.newBuilder().setRejected(rejected).build();
  }
}
