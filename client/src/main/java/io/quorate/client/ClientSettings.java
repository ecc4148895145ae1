package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * Holds the settings of a client. See {@link QuorateClientBuilder} for their defaults and limits.
 * Immutable.
 *
 * @param endpoints the seed endpoints, each as {@code host:port}
 * @param discover whether the client discovers and uses members other than the endpoints
 * @param timeout the time limit for each call, including retries
 * @param clientName the name shown by {@code quorate top} and {@code quorate top clients}
 * @param consistency the default consistency level of reads
 * @param readPreference the default read preference
 * @param writeConcern the default write concern
 * @param region the region whose nodes are preferred for reads; empty for none
 * @param maxInFlight the maximum number of calls in flight; at the limit, blocking calls wait and
 *     asynchronous calls fail with {@link OverloadedException}
 * @param maxInFlightBytes the maximum size of the keys and values in flight, in bytes; it is
 *     enforced like the limit on calls
 */
public record ClientSettings(
    List<String> endpoints,
    boolean discover,
    Duration timeout,
    String clientName,
    Consistency consistency,
    ReadPreference readPreference,
    WriteConcern writeConcern,
    String region,
    int maxInFlight,
    long maxInFlightBytes) {
  /** Creates the settings, copying the list of endpoints. */
  public ClientSettings {
    endpoints = List.copyOf(endpoints);
  }
}
