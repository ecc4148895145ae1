/**
 * What Ratis 3.3.0 does otherwise than a group needs: a class for each defect, which names the
 * issue and the tests that fail without it. On an upgrade, class after class goes when they pass
 * without it.
 *
 * <p>Those that need what Ratis keeps to a package are in packages of that name: {@link
 * org.apache.ratis.server.impl.DurableStorage}, {@link org.apache.ratis.server.impl.CaughtUp},
 * {@link org.apache.ratis.server.impl.PromotedLearner}, {@link
 * org.apache.ratis.server.impl.VoteFile}, {@link org.apache.ratis.server.leader.CheckpointNotice},
 * {@link org.apache.ratis.server.raftlog.segmented.LogBarrier}, {@link
 * org.apache.ratis.grpc.server.PeerConnections}, {@link org.apache.ratis.util.AwaitForSignal}.
 */
@NullMarked
package io.quorate.server.raft.ratis.workaround;

import org.jspecify.annotations.NullMarked;
