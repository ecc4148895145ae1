package io.quorate.client;

/**
 * Uniquely identifies one write, across all of its retries. The string form is {@code
 * session-sequence}. Immutable.
 *
 * @param sessionId the ID of the client session that issued the write
 * @param sequence the sequence number of the write within its session
 */
public record OperationId(long sessionId, long sequence) {

  /**
   * Parses an ID in the format of {@link #toString}.
   *
   * @param text the string form, such as {@code 4711-12}
   * @throws IllegalArgumentException if the input is not a valid operation ID
   */
  public static OperationId parse(String text) {
    var dash = text.indexOf('-');
    try {
      if (dash > 0) {
        return new OperationId(
            Long.parseUnsignedLong(text, 0, dash, 10),
            Long.parseUnsignedLong(text, dash + 1, text.length(), 10));
      }
    } catch (NumberFormatException e) {
      // Fall through to the exception below, which quotes the whole operation ID.
    }
    throw new IllegalArgumentException(
        "operation ID must be SESSION-SEQUENCE, such as 4711-12; found \"" + text + "\"");
  }

  @Override
  public String toString() {
    return Long.toUnsignedString(sessionId) + "-" + Long.toUnsignedString(sequence);
  }
}
