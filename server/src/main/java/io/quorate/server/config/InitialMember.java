package io.quorate.server.config;

/** An initial voter: its name and the gRPC address at which the others reach it. */
public record InitialMember(String name, String host, int port) {
  /** From {@code name=host:port}; an IPv6 address stands in brackets. */
  static InitialMember parse(String text) {
    int equals = text.indexOf('=');
    if (equals < 1) {
      throw new IllegalArgumentException("not name=host:port");
    }
    Address address = Address.parse(text.substring(equals + 1));
    return new InitialMember(
        SettingTypes.NAME.parse().apply(text.substring(0, equals).strip()),
        address.host(),
        address.port());
  }

  /** host:port. */
  public String address() {
    return Hosts.address(host, port);
  }

  @Override
  public String toString() {
    return name + "=" + address();
  }
}
