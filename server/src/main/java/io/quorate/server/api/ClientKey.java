package io.quorate.server.api;

import java.util.Locale;

/** The owner of a share of a limited resource. A {@link Caller} has one for each kind of limit. */
public record ClientKey(Kind kind, String name, Priority priority) {
  /** The owner of the memory that a request needs before its sender is known. */
  public static final ClientKey UNIDENTIFIED = new ClientKey(Kind.CONNECTION, "");

  /** What the name of a key identifies. */
  public enum Kind {
    USER,
    HOST,
    CONNECTION,
    LOCK
  }

  public ClientKey(Kind kind, String name) {
    this(kind, name, Priority.NORMAL);
  }

  /** Returns the key of a user, or that of a connection if the user's name is empty. */
  public static ClientKey of(String user, String address) {
    return user.isEmpty()
        ? new ClientKey(Kind.CONNECTION, address)
        : new ClientKey(Kind.USER, user);
  }

  public ClientKey with(Priority other) {
    return other == priority ? this : new ClientKey(kind, name, other);
  }

  /** Returns the owner's name in error messages, such as {@code user alice}. */
  @Override
  public String toString() {
    return kind.name().toLowerCase(Locale.ROOT) + " " + name;
  }
}
