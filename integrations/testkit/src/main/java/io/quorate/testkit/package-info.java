/**
 * Provides real clusters for testing applications that use Quorate. Annotating a test class with
 * {@link io.quorate.testkit.QuorateCluster} starts server processes as {@code quorate up} does, and
 * {@link io.quorate.testkit.ClusterControl} injects faults as {@code quorate drill} does. The nodes
 * run on the test class path, so nothing else has to be installed. Like the server, the tests
 * require Java 25.
 *
 * <p>Each test class has its own cluster, which runs until the class has finished. Before each
 * test, any faults left by the previous test are undone; stored keys are kept. If a test fails, the
 * tail of each node's log is printed and the cluster's directory is kept.
 */
@NullMarked
package io.quorate.testkit;

import org.jspecify.annotations.NullMarked;
