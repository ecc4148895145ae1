package io.quorate.server.api;

/** Creates the keys of clients for tests. */
public final class ClientKeys {
  private ClientKeys() {}

  /** Returns the key that a caller with this address has without access control. */
  public static ClientKey client(String address) {
    return ClientKey.of("", address);
  }
}
