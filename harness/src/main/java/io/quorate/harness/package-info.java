/**
 * Tools that run and exercise a cluster, shared by the command line, the test kit, the chaos tests
 * and the benchmarks. This module is internal; applications use the test kit.
 *
 * <p>{@code local} starts and stops node processes, {@code fault} injects faults into them, {@code
 * drill} measures how a fault affects clients, and {@code load} generates load.
 */
@NullMarked
package io.quorate.harness;

import org.jspecify.annotations.NullMarked;
