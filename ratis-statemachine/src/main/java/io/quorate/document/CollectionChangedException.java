package io.quorate.document;

import java.io.Serial;

/** Thrown when a search was prepared for another definition of its collection. */
public final class CollectionChangedException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  CollectionChangedException(String name) {
    super("collection " + name + " does not have the requested revision; describe it again");
  }
}
