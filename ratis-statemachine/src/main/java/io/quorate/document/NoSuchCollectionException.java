package io.quorate.document;

import java.io.Serial;

/** Thrown when a read refers to a collection that does not exist in the state being read. */
public final class NoSuchCollectionException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  NoSuchCollectionException(String name) {
    super("collection " + name + " does not exist");
  }
}
