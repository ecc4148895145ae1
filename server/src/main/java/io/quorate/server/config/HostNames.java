package io.quorate.server.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Optional;

/**
 * Classifies and formats host names and IP addresses. Methods do not use DNS unless they say so.
 */
final class HostNames {
  static final String LOOPBACK = "127.0.0.1";
  private static final String WILDCARD = "0.0.0.0";

  /**
   * An IP address reserved for documentation (RFC 5737). Looking up the route to it reveals the
   * local address of the default route.
   */
  private static final Address ROUTE_PROBE_ADDRESS = new Address("192.0.2.1", 9);

  private HostNames() {}

  /**
   * Returns the default listen host: the wildcard address if the primary is on another machine,
   * otherwise loopback.
   */
  static String defaultListenHost(Optional<Address> primary) {
    return primary.map(Address::host).filter(host -> !isLoopback(host)).isPresent()
        ? WILDCARD
        : LOOPBACK;
  }

  /**
   * Returns the host to advertise for a node that listens on {@code host}. If {@code host} is a
   * wildcard, returns the local address used to reach {@code primary}, falling back to that of the
   * default route. May perform a DNS lookup, but sends no packets to the primary.
   */
  static String advertisedHost(String host, Optional<Address> primary) {
    return isWildcard(host)
        ? primary
            .flatMap(HostNames::localAddressTo)
            .or(() -> localAddressTo(ROUTE_PROBE_ADDRESS))
            .orElse(LOOPBACK)
        : host;
  }

  private static Optional<String> localAddressTo(Address other) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(other.host(), other.port()));
      return Optional.of(socket.getLocalAddress().getHostAddress());
    } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
      // There is no route to the host, or its name cannot be resolved.
      return Optional.empty();
    }
  }

  /**
   * Returns whether the host is reachable only from this machine. Every name except {@code
   * localhost} is assumed to be reachable from other machines.
   */
  static boolean isLoopback(String host) {
    return host.toLowerCase(Locale.ROOT).equals("localhost")
        || literal(host).map(InetAddress::isLoopbackAddress).orElse(false);
  }

  /**
   * Returns whether the host is 0.0.0.0 or ::, which a server can bind to but a client cannot
   * connect to.
   */
  static boolean isWildcard(String host) {
    return literal(host).map(InetAddress::isAnyLocalAddress).orElse(false);
  }

  static String address(String host, int port) {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  /**
   * Returns whether gRPC accepts the host. gRPC parses targets as URIs, which do not allow names
   * such as {@code my_host}.
   */
  static boolean isValidHost(String host) {
    if (!host.matches("[A-Za-z0-9.:%-]{1,253}") || host.matches("[^:]*:[^:]*")) {
      return false;
    }
    try {
      return new URI("//" + address(host, 1)).getHost() != null;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  private static Optional<InetAddress> literal(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException e) {
      // The text is not an IP address literal, so it is treated as a host name.
      return Optional.empty();
    }
  }
}
