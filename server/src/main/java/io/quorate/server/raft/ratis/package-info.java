/**
 * Apache Ratis behind the ports of {@code consensus}. The only package of the server that imports
 * {@code org.apache.ratis}, with those in it; its meters, too, come from here.
 *
 * <p>{@link io.quorate.server.raft.ratis.RatisGroup} is the port; {@link
 * io.quorate.server.raft.ratis.DivisionSupervisor} starts the division and starts it again whatever
 * closed it. What Ratis does otherwise than a group needs is mended in {@code mend}; the files of
 * its log are looked at in {@code log}.
 */
@NullMarked
package io.quorate.server.raft.ratis;

import org.jspecify.annotations.NullMarked;
