package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * Holds the settings of a client. See {@link QuorateClientBuilder} for their defaults and limits.
 * Immutable.
 */
public interface ClientSettings {
  /** Returns the seed endpoints, each as {@code host:port}. */
  List<String> endpoints();

  /** Returns whether the client discovers and uses members other than the endpoints. */
  boolean discover();

  /** Returns the time limit for each call, including retries. */
  Duration timeout();

  /** Returns the name shown by {@code quorate top} and {@code quorate top clients}. */
  String clientName();

  /** Returns the default consistency level of reads. */
  Consistency consistency();

  /** Returns the default read preference. */
  ReadPreference readPreference();

  /** Returns the default write concern. */
  WriteConcern writeConcern();

  /** Returns the region whose nodes are preferred for reads; empty for none. */
  String region();

  /** Returns the maximum number of calls in flight. */
  int maxInFlight();

  /** Returns the maximum size of the keys and values in flight, in bytes. */
  long maxInFlightBytes();
}
