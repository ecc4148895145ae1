package io.quorate.server.config;

/** An initial voter, with its name and the gRPC address at which other nodes reach it. */
public record InitialMember(String name, String host, int port) {
  /** Parses {@code name=host:port}. An IPv6 address must be enclosed in brackets. */
  static InitialMember parse(String text) {
    int equals = text.indexOf('=');
    if (equals < 1) {
      throw new IllegalArgumentException("expected name=host:port");
    }
    Address address = Address.parse(text.substring(equals + 1));
    return new InitialMember(
        SettingTypes.NAME.parse().apply(text.substring(0, equals).strip()),
        address.host(),
        address.port());
  }

  /** Returns the gRPC address as {@code host:port}. */
  public String address() {
    return HostNames.address(host, port);
  }

  @Override
  public String toString() {
    return name + "=" + address();
  }
}
