package io.quorate.server.security;

import io.quorate.proto.v1.AuthUser;
import io.quorate.server.api.Principal;

/**
 * An authenticated caller under one version of the policy.
 *
 * @param user the stored user; the default instance if the caller is no stored user
 * @param permissions what the caller may do; everything while access control is off
 */
record Identity(Principal principal, AuthUser user, Permissions permissions) {
  static final Identity UNIDENTIFIED = unrestricted(Principal.NONE);

  static Identity unrestricted(Principal principal) {
    return new Identity(principal, AuthUser.getDefaultInstance(), Permissions.ALL);
  }

  static Identity ofNode(String name) {
    return unrestricted(new Principal("", "", name, false));
  }
}
