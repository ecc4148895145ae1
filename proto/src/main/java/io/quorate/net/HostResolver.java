package io.quorate.net;

import static io.grpc.internal.GrpcUtil.SHARED_CHANNEL_EXECUTOR;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.cache.CacheBuilder;
import com.google.common.net.InetAddresses;
import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.ManagedChannelBuilder;
import io.grpc.NameResolver;
import io.grpc.internal.DnsNameResolver;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Resolves the host names of nodes, and returns a name's last addresses while its lookups fail or
 * hang. The JDK's {@code networkaddress.cache.stale.ttl} would affect the whole JVM, and still
 * block the caller that refreshes a name. Thread-safe.
 */
public final class HostResolver {
  /** How long after its start a lookup is awaited if earlier addresses are known. */
  private static final long MAX_WAIT_MS = 100;

  private record Lookup(Thread thread, Stopwatch age) {}

  private final Map<String, Lookup> running = new ConcurrentHashMap<>();
  private final Map<String, List<InetAddress>> known = new ConcurrentHashMap<>();
  private final Map<String, String> failed =
      CacheBuilder.newBuilder()
          .expireAfterWrite(Duration.ofSeconds(10))
          .<String, String>build()
          .asMap();

  /** Returns a host's addresses. Blocks for at most 100 ms if it has been resolved before. */
  public List<InetAddress> resolve(String host) throws UnknownHostException {
    if (host.contains(":") || InetAddresses.isInetAddress(host)) {
      return List.of(InetAddress.getAllByName(host));
    }
    var lookup = running.computeIfAbsent(host, this::start);
    var waitMs =
        known.containsKey(host) ? MAX_WAIT_MS - lookup.age().elapsed(MILLISECONDS) : Long.MAX_VALUE;
    Uninterruptibles.joinUninterruptibly(lookup.thread(), waitMs, MILLISECONDS);
    return Optional.ofNullable(known.get(host)).orElseThrow(() -> new UnknownHostException(host));
  }

  private Lookup start(String host) {
    var thread = new Thread(() -> lookUp(host), "quorate-dns");
    thread.setDaemon(true);
    thread.start();
    return new Lookup(thread, Stopwatch.createStarted());
  }

  private void lookUp(String host) {
    try {
      known.put(host, List.of(InetAddress.getAllByName(host)));
      failed.remove(host);
    } catch (UnknownHostException e) {
      failed.put(host, "lookup failed");
    } finally {
      running.remove(host);
    }
  }

  /**
   * Returns the reason for each name whose lookup has been running for a second, or whose last
   * lookup failed in the past 10 seconds. Neither blocks nor starts a lookup.
   */
  public Map<String, String> failingNames() {
    var names = new TreeMap<>(failed);
    running.forEach((host, lookup) -> {
      var seconds = lookup.age().elapsed().toSeconds();
      if (seconds > 0) {
        names.put(host, "no answer for " + seconds + " s");
      }
    });
    return names;
  }

  /** Makes a channel connect to the addresses from this resolver, and never through a proxy. */
  @SuppressWarnings("deprecation") // The replacement registers a resolver for the whole JVM.
  public <B extends ManagedChannelBuilder<B>> B configure(B channel) {
    var names =
        new NameResolver.Factory() {
          @Override
          public String getDefaultScheme() {
            return "dns";
          }

          @Override
          public NameResolver newNameResolver(URI target, NameResolver.Args args) {
            var address = target.getPath().substring(1);
            var age = Stopwatch.createUnstarted();
            return new DnsNameResolver(null, address, args, SHARED_CHANNEL_EXECUTOR, age, false) {
              {
                addressResolver = HostResolver.this::resolve;
              }
            };
          }
        };
    return channel.nameResolverFactory(names).proxyDetector(target -> null);
  }
}
