package io.quorate.client;

import java.time.Instant;
import java.util.Optional;

/** Describes a bearer token without its secret. Immutable. */
public interface TokenInfo {
  /** Returns the public part of the token, 16 hexadecimal digits. */
  String id();

  /** Returns the user that the token authenticates. */
  String user();

  /** Returns the creation time. */
  Instant created();

  /** Returns the expiry time; empty if the token never expires. */
  Optional<Instant> expires();

  /** Returns the token's purpose; may be empty. */
  String description();
}
