package io.quorate.server.config;

/**
 * The rate at which the log grows, from which {@code quorate config explain} estimates how long a
 * node can be offline.
 *
 * @param operationsPerSecond the number of operations per second; 0 if there are none or it is
 *     unknown
 * @param measured whether the rate was measured on a running cluster rather than assumed
 */
public record WriteRate(long bytesPerSecond, long operationsPerSecond, boolean measured) {
  /** The rate that is assumed if no running cluster can be measured. */
  public static final WriteRate ASSUMED = new WriteRate(1 << 20, 0, false);
}
