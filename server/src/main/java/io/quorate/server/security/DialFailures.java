package io.quorate.server.security;

import com.google.common.cache.CacheBuilder;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs and remembers the calls to other nodes that failed because of TLS or certificates. Callers
 * retry such failures silently, as they do for a node that is down, but only an operator can fix
 * them. Thread-safe.
 */
public final class DialFailures {
  private static final Logger LOG = LoggerFactory.getLogger(DialFailures.class);

  /** How long a failure is reported after it last occurred. */
  private static final Duration RETENTION = Duration.ofSeconds(10);

  private final RateLimitedLog log = RateLimitedLog.of(LOG);
  private final Map<String, String> reasons =
      CacheBuilder.newBuilder()
          .expireAfterWrite(RETENTION)
          .maximumSize(100)
          .<String, String>build()
          .asMap();

  DialFailures() {}

  /**
   * Records the gRPC status of a failed call, if its cause is TLS or a certificate.
   *
   * @param refused whether the other node refused this node's identity
   */
  public void onFailure(
      String address, boolean refused, @Nullable String description, @Nullable Throwable cause) {
    Optional<String> reason;
    if (refused) {
      reason = Optional.of("it refused this node: " + description);
    } else if (description != null && description.contains(PortGuard.TLS_REQUIRED)) {
      reason = Optional.of("it requires TLS; set tls.mode on this node to prefer or require");
    } else {
      reason = TlsFailures.explain(cause);
    }
    reason.ifPresent(text -> {
      reasons.put(address, text);
      log.warn("cannot connect to the node at", address, text);
    });
  }

  /** Forgets the failure of an address that has accepted a call. */
  public void onSuccess(String address) {
    reasons.remove(address);
  }

  /** Returns a description of the recent failures, or empty if there are none. */
  public Optional<String> describe() {
    return Optional.of(
            reasons.entrySet().stream()
                .map(entry -> "cannot connect to " + entry.getKey() + ": " + entry.getValue())
                .sorted()
                .limit(3)
                .collect(Collectors.joining("; ")))
        .filter(text -> !text.isEmpty());
  }
}
