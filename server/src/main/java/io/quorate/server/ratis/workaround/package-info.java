/**
 * Workarounds for defects and limitations of Ratis 3.3.0. Each class addresses one of them, and
 * names the upstream issue and the tests that fail without the workaround. After a Ratis upgrade,
 * remove each class whose tests pass without it.
 *
 * <p>Workarounds that need package-private access are in Ratis' own packages: {@link
 * org.apache.ratis.server.impl.DurableStorage}, {@link
 * org.apache.ratis.server.impl.CaughtUpMarker}, {@link
 * org.apache.ratis.server.impl.TransientTransactions}, {@link
 * org.apache.ratis.server.impl.PromotedLearner}, {@link org.apache.ratis.server.impl.VoteFile},
 * {@link org.apache.ratis.server.leader.SnapshotNotice}, {@link
 * org.apache.ratis.server.raftlog.segmented.BoundedLogCache}, {@link
 * org.apache.ratis.server.raftlog.segmented.LogBarrier}, {@link
 * org.apache.ratis.grpc.server.PeerConnections} and {@link org.apache.ratis.util.AwaitForSignal}.
 */
@NullMarked
package io.quorate.server.ratis.workaround;

import org.jspecify.annotations.NullMarked;
