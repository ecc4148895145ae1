package io.quorate.server.security;

import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.LoadTarget;
import io.quorate.proto.v1.Permission;
import io.quorate.server.api.Caller;
import java.util.Optional;

/** Decides which names a caller may see in the reports about other clients. Immutable. */
public final class NameFilter {
  private final Identity caller;

  public NameFilter(Authorizer authorizer, Caller caller) {
    this.caller = Authorizer.authenticate(authorizer.policy(), caller);
  }

  /** Returns the only user whose clients the caller may see, or empty for an administrator. */
  public Optional<String> onlyUser() {
    return caller.permissions().isAdmin()
        ? Optional.empty()
        : Optional.of(caller.principal().user());
  }

  public boolean allows(ClientId client) {
    return onlyUser().map(client.getUser()::equals).orElse(true);
  }

  /** Grants are prefixes, so a caller that may read a name may read all keys that start with it. */
  public boolean allows(LoadTarget target) {
    return target.getKind().equals("collection")
        ? caller.permissions().allowsCollection(Permission.READ, target.getName().toStringUtf8())
        : caller.permissions().allowsKey(Permission.READ, target.getName());
  }
}
