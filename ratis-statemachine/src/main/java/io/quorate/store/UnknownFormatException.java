package io.quorate.store;

/** Thrown when another version of Quorate wrote files in a format that this one cannot read. */
public final class UnknownFormatException extends StorageException {
  private static final long serialVersionUID = 1;

  UnknownFormatException(String source, int found, int supported) {
    super(describe(source, found, supported));
  }

  /** Returns the message with which data in an earlier or a newer format is refused. */
  public static String describe(Object source, int found, int supported) {
    return "%s has format %d, but this version supports only format %d; %s"
        .formatted(
            source,
            found,
            supported,
            found > supported
                ? "use the newer version of Quorate that wrote it"
                : "use the earlier version of Quorate that wrote it to export the data, and import"
                    + " that into a new cluster");
  }
}
