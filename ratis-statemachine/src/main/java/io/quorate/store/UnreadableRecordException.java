package io.quorate.store;

/**
 * Thrown when a record passes its checksum but cannot be decoded. The likely cause is a bug that
 * stored the same record on every node, so a read that finds one must not halt the node.
 */
public final class UnreadableRecordException extends StorageException {
  private static final long serialVersionUID = 1;

  public UnreadableRecordException(String message) {
    super(message);
  }
}
