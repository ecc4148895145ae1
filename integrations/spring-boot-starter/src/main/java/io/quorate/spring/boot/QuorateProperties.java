package io.quorate.spring.boot;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Holds the {@code quorate.*} properties. A property that is not set keeps the client's default.
 *
 * @param endpoints The gRPC addresses of one or more nodes, each as host:port.
 * @param timeout The time limit for each call, including retries.
 * @param clientName The name in the server's list of clients.
 * @param consistency The consistency level of reads, such as linearizable or eventual.
 * @param readPreference The nodes that serve reads, such as primary or nearest.
 * @param writeConcern The write concern, such as majority or all.
 * @param region The region whose nodes the client prefers for reads.
 * @param token The bearer token, which requires TLS.
 * @param tokenFile The path of a file with the bearer token, which is read again when it changes.
 * @param ssl The TLS settings.
 * @param health The settings of the health indicator.
 */
@ConfigurationProperties("quorate")
record QuorateProperties(
    @DefaultValue("localhost:7400") List<String> endpoints,
    @Nullable Duration timeout,
    @Nullable String clientName,
    @Nullable String consistency,
    @Nullable String readPreference,
    @Nullable String writeConcern,
    @Nullable String region,
    @Nullable String token,
    @Nullable String tokenFile,
    @DefaultValue Ssl ssl,
    @DefaultValue Health health) {

  /** {@return a description that omits the token} */
  @Override
  public String toString() {
    return "QuorateProperties[endpoints=" + endpoints + "]";
  }

  /**
   * Holds the {@code quorate.ssl.*} properties.
   *
   * @param enabled Whether to use TLS. The default is true if a bundle is set.
   * @param bundle The SSL bundle with the trusted CAs and the client certificate. Without a bundle,
   *     the client trusts the JDK's default CAs.
   */
  record Ssl(@Nullable Boolean enabled, @Nullable String bundle) {}

  /**
   * Holds the {@code quorate.health.*} properties.
   *
   * @param timeout How long the health indicator waits for the leader.
   */
  record Health(@DefaultValue("2s") Duration timeout) {}
}
