/**
 * Generates and measures the load of a benchmark. A {@link io.quorate.bench.measurement.LoadDriver}
 * runs the rounds of one {@link io.quorate.bench.measurement.BenchmarkCase}; {@code StandardLoad}
 * does so with the load generator of {@code quorate bench}.
 *
 * <p>The CPU time of the nodes, the generator and the machine is read from {@code /proc} at the
 * start and end of each measurement. Throughput depends on other load on the machine, but CPU time
 * per operation hardly does.
 *
 * <p>A single thread controls the benchmark. Operations start and complete on the threads of the
 * stores' clients.
 */
@NullMarked
package io.quorate.bench.measurement;

import org.jspecify.annotations.NullMarked;
