/**
 * Implements {@code bench/compare}, which detects performance regressions by comparing this build
 * with another commit.
 *
 * <p>The script builds the other commit and starts {@code Main}. Each {@code QuorateBuild} starts a
 * local cluster with its own {@code quorate up}, so changes to JVM flags and default settings are
 * part of the comparison. Its load comes from a {@code LoadGeneratorProcess} process that uses the
 * same build's client. {@link io.quorate.bench.measurement.PairedBenchmark} measures the two builds
 * alternately, and {@code RegressionVerdict} decides for each row whether HEAD has regressed.
 */
@NullMarked
package io.quorate.bench.compare;

import org.jspecify.annotations.NullMarked;
