package io.quorate.chaos.network;

import com.google.common.util.concurrent.Uninterruptibles;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.security.Security;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Resolves the host names of one in-process cluster to the loopback address. Its failure affects
 * the whole JVM, and thus also the clients that have discovered these names. Thread-safe.
 */
public final class NameServer {
  /** How long the JVM caches the result of a lookup, as in a node's own process. */
  public static final Duration CACHE_TTL = Duration.ofSeconds(1);

  /** The time after which glibc gives up on a silent server. */
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

  private static final Map<String, NameServer> BY_HOST = new ConcurrentHashMap<>();
  private static final AtomicInteger ZONES = new AtomicInteger();

  private final String zone = ".cluster" + ZONES.incrementAndGet() + ".test";
  private volatile CountDownLatch restored = new CountDownLatch(0);

  NameServer() {}

  /** Returns the host name of a node, which this server resolves from now on. */
  public String register(String node) {
    BY_HOST.put(node + zone, this);
    return node + zone;
  }

  /** Makes lookups hang and then fail, until {@link #restore}. */
  public synchronized void silence() {
    if (!isSilent()) restored = new CountDownLatch(1);
  }

  /** Answers again, including the lookups that are still waiting. */
  public synchronized void restore() {
    restored.countDown();
  }

  public boolean isSilent() {
    return restored.getCount() > 0;
  }

  private InetAddress resolve(String host) throws UnknownHostException {
    if (!Uninterruptibles.awaitUninterruptibly(restored, LOOKUP_TIMEOUT)) {
      throw new UnknownHostException(host + ": Temporary failure in name resolution");
    }
    return InetAddress.getByAddress(host, new byte[] {127, 0, 0, 1});
  }

  /** Passes lookups to the name servers. The JDK loads this class before its first lookup. */
  public static final class Provider extends InetAddressResolverProvider {
    @Override
    public InetAddressResolver get(Configuration configuration) {
      // The JDK reads these properties once, after this call.
      var ttl = Long.toString(CACHE_TTL.toSeconds());
      System.setProperty("networkaddress.cache.ttl", ttl);
      Security.setProperty("networkaddress.cache.ttl", ttl);
      Security.setProperty("networkaddress.cache.negative.ttl", ttl);
      var system = configuration.builtinResolver();
      return new InetAddressResolver() {
        @Override
        public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
            throws UnknownHostException {
          var server = BY_HOST.get(host);
          return server == null
              ? system.lookupByName(host, policy)
              : Stream.of(server.resolve(host));
        }

        @Override
        public String lookupByAddress(byte[] address) throws UnknownHostException {
          return system.lookupByAddress(address);
        }
      };
    }

    @Override
    public String name() {
      return "in-process clusters";
    }
  }
}
