package io.quorate.client;

import java.time.Instant;
import java.util.Optional;

/**
 * Describes a bearer token without its secret. Immutable.
 *
 * @param id the public part of the token, 16 hexadecimal digits
 * @param user the user that the token authenticates
 * @param created the creation time
 * @param expires the expiry time; empty if the token never expires
 * @param description the token's purpose; may be empty
 */
public record TokenInfo(
    String id, String user, Instant created, Optional<Instant> expires, String description) {}
