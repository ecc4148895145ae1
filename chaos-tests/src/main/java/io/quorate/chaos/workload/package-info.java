/**
 * Client workloads that run during faults and record a history for the checkers.
 *
 * <p>A {@link io.quorate.chaos.workload.Workload} creates several workers, each of which performs
 * one operation at a time on its own thread, and names the checkers for its guarantee. Its {@link
 * io.quorate.chaos.workload.WorkloadContext} provides clients, recorders, a key prefix and random
 * generators.
 *
 * <p>There are two kinds of clients. Regular clients route requests to any available node. Pinned
 * clients use a single node, which ensures that every node is read, including one that is
 * partitioned or has just resumed.
 *
 * <p>All clients run in one JVM and share its clock, so their records form a single history.
 */
@NullMarked
package io.quorate.chaos.workload;

import org.jspecify.annotations.NullMarked;
