/**
 * Fault injection mechanisms: killed and paused processes, network partitions and packet loss,
 * clock skew, and full disks. This package also contains faults that only individual tests use.
 * Faults that can be combined at random are in {@link io.quorate.chaos.nemesis}.
 */
@NullMarked
package io.quorate.chaos.fault;

import org.jspecify.annotations.NullMarked;
