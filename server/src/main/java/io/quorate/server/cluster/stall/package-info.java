/**
 * Local measurements that let a node explain, after it recovers, why it lost leadership. The
 * possible causes are a process pause ({@link io.quorate.server.concurrent.PauseMonitor}), a
 * stalled disk ({@link io.quorate.server.cluster.stall.DiskStallHistory}), and loss of contact with
 * the other voters. {@link io.quorate.server.cluster.stall.StallDiagnosis} chooses among them. This
 * package does not depend on the consensus, network or disk code.
 */
@NullMarked
package io.quorate.server.cluster.stall;

import org.jspecify.annotations.NullMarked;
