/**
 * A mirror: a read-only node that has a copy of the cluster's data but is not a member.
 *
 * <p>{@link io.quorate.server.mirror.MirrorNode} owns the ports and the data directory, {@link
 * io.quorate.server.mirror.MirrorState} holds the data, and a {@link
 * io.quorate.server.mirror.MirrorSource} keeps that data current. The thread {@code quorate-mirror}
 * receives log entries from an upstream, appends them to the local log and applies them. Reads take
 * the same path as on a member, with read indexes that come from the upstream.
 *
 * <pre>
 * mirror/
 *   mirror.json         the cluster ID, fallback addresses and last confirmation
 *   log/                recent log entries
 *   state/, vectors/, text/, auth-policy, transfer/    as in a member's group directory
 * </pre>
 */
@NullMarked
package io.quorate.server.mirror;

import org.jspecify.annotations.NullMarked;
