/**
 * Implements the consensus interfaces of {@code io.quorate.server.raft} with Apache Ratis, and
 * exports Ratis' metrics. This package, its subpackages and the workarounds in Ratis' own packages
 * are the only server code that imports {@code org.apache.ratis}.
 *
 * <p>{@link io.quorate.server.ratis.RatisGroup} is the main implementation. {@link
 * io.quorate.server.ratis.RaftMemberSupervisor} restarts the local Raft member (a "division" in
 * Ratis) whenever it closes. The {@code workaround} subpackage corrects Ratis behavior that does
 * not suit Quorate, and the {@code log} subpackage inspects the Raft log files.
 */
@NullMarked
package io.quorate.server.ratis;

import org.jspecify.annotations.NullMarked;
