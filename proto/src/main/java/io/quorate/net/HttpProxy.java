package io.quorate.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * The proxy for calls to a service outside the cluster. Unless the JVM's options name one, it comes
 * from {@code https_proxy} or {@code http_proxy}, and {@code no_proxy}, as in curl and Go.
 *
 * @param credentials {@code user:password}, or empty
 */
public record HttpProxy(String host, int port, String credentials) {
  /** Selects the proxies of this process. */
  public static final ProxySelector SELECTOR =
      new ProxySelector() {
        @Override
        public List<Proxy> select(URI target) {
          return HttpProxy.of(target, System.getenv())
              .map(proxy -> InetSocketAddress.createUnresolved(proxy.host, proxy.port))
              .map(address -> List.of(new Proxy(Proxy.Type.HTTP, address)))
              .orElse(List.of(Proxy.NO_PROXY));
        }

        @Override
        public void connectFailed(URI target, SocketAddress proxy, IOException failure) {}
      };

  /**
   * Returns the proxy for an HTTP or HTTPS URL, or empty for a direct connection.
   *
   * @throws IllegalArgumentException if the variable that applies is invalid
   */
  public static Optional<HttpProxy> of(URI target, Map<String, String> environment) {
    var scheme = target.getScheme().toLowerCase(Locale.ROOT);
    var value = variable(environment, scheme + "_proxy");
    if (value.isEmpty() || System.getProperty(scheme + ".proxyHost") != null) {
      return Stream.ofNullable(ProxySelector.getDefault())
          .flatMap(jvm -> jvm.select(target).stream())
          .filter(proxy -> proxy.type() == Proxy.Type.HTTP)
          .map(proxy -> (InetSocketAddress) proxy.address())
          .map(address -> new HttpProxy(address.getHostString(), address.getPort(), ""))
          .findFirst();
    }
    var host = normalize(target.getHost());
    var port = target.getPort() >= 0 ? target.getPort() : scheme.equals("https") ? 443 : 80;
    var excluded = "localhost,127.0.0.0/8,::1," + normalize(variable(environment, "no_proxy"));
    return Stream.of(excluded.split("[,\\s]+")).anyMatch(entry -> matches(entry, host, port))
        ? Optional.empty()
        : Optional.of(parse(scheme + "_proxy", value));
  }

  private static String variable(Map<String, String> environment, String name) {
    var value = environment.getOrDefault(name, "").strip();
    return value.isEmpty()
        ? environment.getOrDefault(name.toUpperCase(Locale.ROOT), "").strip()
        : value;
  }

  private static String normalize(String hosts) {
    return hosts.toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]", "");
  }

  private static boolean matches(String entry, String host, int port) {
    var range = entry.split("/(?=\\d{1,3}$)", 2);
    if (range.length == 2 && Stream.of(range[0], host).allMatch(InetAddresses::isInetAddress)) {
      var network = InetAddresses.forString(range[0]).getAddress();
      var address = InetAddresses.forString(host).getAddress();
      var differingBits = new BigInteger(1, network).xor(new BigInteger(1, address)).bitLength();
      return network.length == address.length
          && differingBits <= 8 * network.length - Integer.parseInt(range[1]);
    }
    var suffix = entry.replaceFirst("^(\\*?\\.)?", ".");
    return entry.equals("*")
        || ("." + host).endsWith(suffix)
        || ("." + host + ":" + port).endsWith(suffix);
  }

  private static HttpProxy parse(String name, String value) {
    try {
      var url = new URI(value.contains("://") ? value : "http://" + value);
      // An unescaped slash in a password would make the user name the host.
      if (url.toString().matches("(?i)http://[^/?#]+/?")
          && url.getHost() != null
          && url.getPort() <= 65535) {
        var credentials = Optional.ofNullable(url.getUserInfo()).orElse("");
        return new HttpProxy(url.getHost(), url.getPort() < 0 ? 80 : url.getPort(), credentials);
      }
    } catch (URISyntaxException e) {
      // The exception is omitted, because its message repeats the credentials.
    }
    throw new IllegalArgumentException(
        "%s or %s must have the form http://[USER:PASSWORD@]HOST[:PORT], with percent-encoded credentials"
            .formatted(name, name.toUpperCase(Locale.ROOT)));
  }

  /** Adds the proxy's credentials to a request. The JDK's client sends them only to the proxy. */
  public void authorize(BiConsumer<String, String> setHeader) {
    if (!credentials.isEmpty()) {
      var encoded = Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
      setHeader.accept("Proxy-Authorization", "Basic " + encoded);
    }
  }

  /** Returns {@code host:port}, without the credentials. */
  @Override
  public String toString() {
    return host + ":" + port;
  }
}
