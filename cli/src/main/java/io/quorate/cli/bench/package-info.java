/**
 * Implements {@code quorate bench}, which measures the throughput and latency of a running cluster.
 *
 * <p>The store-independent load generator is in {@link io.quorate.harness.load}. This package adds
 * the commands, the Quorate clients, key management and shutdown handling.
 *
 * <p>{@code BenchRun} checks whether the keys exist ({@code BenchKeys}) and loads them if the
 * workload reads and they are missing. It then warms up, measures and prints the results. Finally
 * it deletes the keys, unless they existed before or {@code --keep} was given.
 *
 * <p>The command's thread takes a sample once a second. The I/O thread of a client receives
 * responses, records them and sends the next operations. An open loop adds a pacing thread, and
 * Ctrl-C arrives on the JVM shutdown hook ({@code ShutdownHandler}).
 */
@NullMarked
package io.quorate.cli.bench;

import org.jspecify.annotations.NullMarked;
