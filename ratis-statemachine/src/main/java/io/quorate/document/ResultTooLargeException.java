package io.quorate.document;

/** Thrown if the documents that a valid request selects do not fit in one reply. */
public final class ResultTooLargeException extends RuntimeException {
  private static final long serialVersionUID = 1;

  ResultTooLargeException(String message) {
    super(message);
  }
}
