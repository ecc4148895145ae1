/**
 * Exports metrics for monitoring. Each node has one {@link io.quorate.server.metrics.Metrics}
 * instance, with which {@code Group} registers its components. Every metric name starts with {@code
 * quorate_} and has the tags {@code cluster} and {@code node}.
 *
 * <p>Gauges are computed when they are scraped, not updated continuously. Tags have low
 * cardinality: they identify peers, consistency levels and error codes, but never keys or clients.
 */
@NullMarked
package io.quorate.server.metrics;

import org.jspecify.annotations.NullMarked;
