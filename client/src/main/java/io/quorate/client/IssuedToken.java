package io.quorate.client;

import java.time.Instant;
import java.util.Optional;

/**
 * Holds a new bearer token. The cluster stores only its hash, so the secret cannot be retrieved
 * later. Its {@code toString} omits the secret. Immutable.
 */
public interface IssuedToken {
  /** Returns the public part of the token, which identifies it in lists and in the audit log. */
  String id();

  /** Returns the whole token, for {@link QuorateClientBuilder#token} or a token file. */
  String secret();

  /** Returns the expiry time; empty if the token never expires. */
  Optional<Instant> expires();
}
