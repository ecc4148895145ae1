package io.quorate.server.config;

/**
 * Determines which connections use TLS. A plaintext cluster moves through the modes in this order,
 * with one rolling restart for each.
 */
public enum TlsMode {
  /** Accepts and opens only plaintext connections. */
  DISABLED,
  /** Accepts both kinds of connections, and opens plaintext connections. */
  ALLOW,
  /** Accepts both kinds of connections, and opens TLS connections. */
  PREFER,
  /** Accepts and opens only TLS connections. */
  REQUIRE;

  public boolean acceptsTls() {
    return this != DISABLED;
  }

  public boolean acceptsPlaintext() {
    return this != REQUIRE;
  }

  public boolean dialsTls() {
    return this == PREFER || this == REQUIRE;
  }
}
