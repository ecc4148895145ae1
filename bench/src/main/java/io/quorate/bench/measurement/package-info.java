/**
 * Shared code for benchmarks that measure two stores alternately (A, B, A, B) on one machine.
 *
 * <p>A {@link io.quorate.bench.measurement.BenchmarkedStore} runs three nodes and provides a {@link
 * io.quorate.bench.measurement.LoadDriver} for each {@link
 * io.quorate.bench.measurement.BenchmarkCase}. {@link io.quorate.bench.measurement.PairedBenchmark}
 * keeps only two stores running, because idle JVMs also use CPU; the idle store's usage is reported
 * with the results. Alternating rounds make a slowdown of the machine affect both stores equally.
 * {@code StandardLoad} drives the stores with the load generator of {@code quorate bench}.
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
