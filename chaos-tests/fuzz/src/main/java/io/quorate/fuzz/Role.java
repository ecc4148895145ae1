package io.quorate.fuzz;

/** The privileges with which an input is sent. */
enum Role {
  ANONYMOUS,

  /** Has all permissions on keys and collections whose names start with "app", and no others. */
  RESTRICTED,

  ADMIN,

  /** Has a mirror's certificate, which is valid only for log shipping and full syncs. */
  MIRROR;

  /** The prefix of the users and roles that the targets depend on, and that no input may change. */
  static final String RESERVED_PREFIX = "fixture-";

  /** Returns the role that a byte of an input selects. */
  static Role of(byte selector) {
    return values()[Math.floorMod(selector, values().length)];
  }

  /** Returns the byte that selects this role. */
  @SuppressWarnings("EnumOrdinal") // A saved input remains valid if it selects another role.
  int selector() {
    return ordinal();
  }

  boolean mayReadAllData() {
    return this == ADMIN || this == MIRROR;
  }

  /** Returns the name of this role's user and certificate. */
  String user() {
    return RESERVED_PREFIX + selector();
  }
}
