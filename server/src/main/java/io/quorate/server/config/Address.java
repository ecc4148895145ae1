package io.quorate.server.config;

/** A network address, consisting of a host and a port. */
record Address(String host, int port) {
  /** Parses {@code host:port}. An IPv6 address must be enclosed in brackets. */
  static Address parse(String text) {
    int colon = text.lastIndexOf(':');
    if (colon < 1) {
      throw new IllegalArgumentException("expected host:port");
    }
    String host = text.substring(0, colon).strip();
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.indexOf(':') >= 0) {
      throw new IllegalArgumentException("an IPv6 address must be enclosed in brackets");
    }
    return new Address(
        SettingTypes.HOST.parse().apply(host),
        SettingTypes.PORT.parse().apply(text.substring(colon + 1)));
  }

  @Override
  public String toString() {
    return HostNames.address(host, port);
  }
}
