package io.quorate.client;

/** Gives one permission on a key prefix, on collections or on the cluster. Immutable. */
public sealed interface Grant {
  /** {@return the permission that is granted} */
  Permission permission();

  /**
   * Returns a grant on all keys that start with a prefix.
   *
   * @param prefix the prefix, encoded as UTF-8; empty for all keys
   */
  static Grant keys(Permission permission, String prefix) {
    return new Keys(permission, Bytes.utf8(prefix));
  }

  /**
   * Returns a grant on one or more collections.
   *
   * @param pattern a collection's name; a trailing {@code *} matches any suffix
   */
  static Grant collection(Permission permission, String pattern) {
    return new Collections(permission, pattern);
  }

  /**
   * Returns a grant on the cluster itself.
   *
   * @param permission {@link Permission#READ} or {@link Permission#ADMIN}
   */
  static Grant cluster(Permission permission) {
    return new Cluster(permission);
  }

  /**
   * Gives a permission on all keys that start with a prefix.
   *
   * @param prefix the prefix; empty for all keys
   */
  record Keys(Permission permission, Bytes prefix) implements Grant {}

  /**
   * Gives a permission on one or more collections.
   *
   * @param pattern a collection's name; a trailing {@code *} matches any suffix
   */
  record Collections(Permission permission, String pattern) implements Grant {}

  /**
   * Gives a permission on the cluster itself.
   *
   * @param permission {@link Permission#READ} or {@link Permission#ADMIN}
   */
  record Cluster(Permission permission) implements Grant {}
}
