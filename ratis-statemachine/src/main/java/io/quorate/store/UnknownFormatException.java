package io.quorate.store;

/**
 * Thrown when files were written by a newer version of Quorate, in a format that this version
 * cannot read.
 */
public final class UnknownFormatException extends StorageException {
  private static final long serialVersionUID = 1;

  UnknownFormatException(String source, int found, int supported) {
    super(
        source
            + " has format "
            + found
            + ", but this version supports formats up to "
            + supported
            + ": run a newer version of Quorate");
  }
}
