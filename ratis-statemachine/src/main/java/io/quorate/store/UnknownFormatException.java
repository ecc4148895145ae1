package io.quorate.store;

/** Thrown when a newer version of Quorate wrote files in a format that this one cannot read. */
public final class UnknownFormatException extends StorageException {
  private static final long serialVersionUID = 1;

  public UnknownFormatException(String source, int found, int supported) {
    this(
        "%s has format %s, but this version supports only format %s"
            .formatted(source, found, supported));
  }

  UnknownFormatException(String problem) {
    super(problem + "; use the newer version of Quorate that wrote it");
  }
}
