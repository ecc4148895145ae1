package io.quorate.client;

import java.time.Instant;
import java.util.Optional;

/**
 * Holds a new bearer token. The cluster stores only its hash, so the secret cannot be retrieved
 * later. Immutable.
 *
 * @param id the public part of the token, which identifies it in lists and in the audit log
 * @param secret the whole token, for {@link QuorateClientBuilder#token} or a token file
 * @param expires the expiry time; empty if the token never expires
 */
public record IssuedToken(String id, String secret, Optional<Instant> expires) {
  /** {@return a description without the secret} */
  @Override
  public String toString() {
    return "IssuedToken[id=" + id + "]";
  }
}
