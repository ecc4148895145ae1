package io.quorate.command;

/**
 * The user on whose behalf a command is applied.
 *
 * @param user the user's name, which becomes the owner of a session or lease that the command
 *     creates; empty if the caller was not identified
 * @param restricted whether the command may use only the sessions and leases that the user owns
 */
public record Requester(String user, boolean restricted) {
  /** An unidentified caller who may use every session and lease. */
  public static final Requester NONE = new Requester("", false);

  public Requester {
    if (user.length() > Limits.AUTH_NAME_CHARS) {
      throw new InvalidCommandException(
          "user name has %s characters, but the limit is %s"
              .formatted(user.length(), Limits.AUTH_NAME_CHARS));
    }
  }

  /**
   * Returns the requester for a caller. A name that is too long for a user is omitted, because it
   * can only come from a certificate that was presented while access control is off.
   */
  public static Requester of(String user, boolean restricted) {
    String name = user.length() > Limits.AUTH_NAME_CHARS ? "" : user;
    return name.isEmpty() && !restricted ? NONE : new Requester(name, restricted);
  }

  /** Returns whether this is {@link #NONE}. */
  public boolean isNone() {
    return !restricted && user.isEmpty();
  }

  /**
   * Returns whether the requester may use a session or lease.
   *
   * @param owner the name of the owner, or an empty string if there is none
   */
  public boolean mayUse(String owner) {
    return !restricted || (!owner.isEmpty() && owner.equals(user));
  }
}
