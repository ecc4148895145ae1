package io.quorate.server.security;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.Permission;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The union of the grants of a user's roles. Users share the compiled roles, so the size of a
 * compiled policy is proportional to the size of the stored one. Immutable.
 */
final class Permissions {
  /** The permissions of nodes, and of all callers while access control is off. */
  static final Permissions ALL =
      new Permissions(
          List.of(
              new Role(
                  AuthRole.newBuilder()
                      .addGrants(
                          Grant.newBuilder().setPermission(Permission.ADMIN).setCluster(true))
                      .build())));

  /** A role whose grants are indexed by resource. */
  static final class Role {
    private final List<Grant> grants;
    private final PrefixSet readable;
    private final PrefixSet writable;
    private final List<Grant> collections;
    private final boolean admin;
    private final boolean readsCluster;

    Role(AuthRole role) {
      this.grants = role.getGrantsList();
      this.readable = prefixes(grants, Permission.READ);
      this.writable = prefixes(grants, Permission.WRITE);
      this.collections = grants.stream().filter(Grant::hasCollection).toList();
      this.admin = grants.stream().anyMatch(g -> g.getCluster() && includes(g, Permission.ADMIN));
      this.readsCluster =
          grants.stream().anyMatch(g -> g.getCluster() && includes(g, Permission.READ));
    }

    private static PrefixSet prefixes(List<Grant> grants, Permission needed) {
      return new PrefixSet(
          grants.stream()
              .filter(grant -> grant.hasKeyPrefix() && includes(grant, needed))
              .map(Grant::getKeyPrefix)
              .toList());
    }
  }

  private final List<Role> roles;
  private final boolean admin;

  Permissions(List<Role> roles) {
    this.roles = roles;
    this.admin = roles.stream().anyMatch(role -> role.admin);
  }

  /** Returns whether these permissions include ADMIN on the cluster, which allows everything. */
  boolean isAdmin() {
    return admin;
  }

  boolean readsCluster() {
    return roles.stream().anyMatch(role -> role.readsCluster);
  }

  boolean writesAnyKey() {
    return admin || roles.stream().anyMatch(role -> !role.writable.isEmpty());
  }

  boolean writesAnything() {
    return writesAnyKey()
        || roles.stream()
            .flatMap(role -> role.collections.stream())
            .anyMatch(grant -> includes(grant, Permission.WRITE));
  }

  /** Returns whether a key may be accessed. {@code needed} is READ or WRITE. */
  boolean allowsKey(Permission needed, ByteString key) {
    return admin || prefixOf(needed, key) != null;
  }

  /**
   * Returns whether a range lies inside the union of the granted prefixes.
   *
   * @param end the exclusive upper bound; empty means no upper bound
   */
  boolean allowsRange(Permission needed, ByteString start, ByteString end) {
    if (admin) {
      return true;
    }
    for (ByteString prefix = prefixOf(needed, start); prefix != null; ) {
      ByteString next = PrefixSet.end(prefix);
      if (next.isEmpty() || (!end.isEmpty() && PrefixSet.ORDER.compare(next, end) >= 0)) {
        return true;
      }
      prefix = prefixOf(needed, next);
    }
    return false;
  }

  private @Nullable ByteString prefixOf(Permission needed, ByteString key) {
    for (Role role : roles) {
      ByteString prefix = (needed == Permission.READ ? role.readable : role.writable).prefixOf(key);
      if (prefix != null) {
        return prefix;
      }
    }
    return null;
  }

  boolean allowsCollection(Permission needed, String name) {
    if (admin) {
      return true;
    }
    for (Role role : roles) {
      for (Grant grant : role.collections) {
        if (includes(grant, needed) && matches(grant.getCollection(), name)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns whether there is any grant on a collection, so that it appears in listings. */
  boolean seesCollection(String name) {
    return allowsCollection(Permission.READ, name) || allowsCollection(Permission.WRITE, name);
  }

  List<Grant> grants() {
    return roles.stream().flatMap(role -> role.grants.stream()).distinct().toList();
  }

  private static boolean includes(Grant grant, Permission needed) {
    return grant.getPermission() == needed || grant.getPermission() == Permission.ADMIN;
  }

  private static boolean matches(String pattern, String name) {
    // The engine uses the empty collection name for keys, so no pattern may match it.
    return !name.isEmpty()
        && (pattern.endsWith("*")
            ? name.regionMatches(0, pattern, 0, pattern.length() - 1)
            : name.equals(pattern));
  }
}
