/**
 * The cluster administration API.
 *
 * <p>A request that only the leader can serve is marked as forwarded and sent to the leader at most
 * once. A node that receives a forwarded request and is not the leader rejects it, so requests
 * cannot loop during a leader change.
 */
@NullMarked
package io.quorate.server.cluster.admin;

import org.jspecify.annotations.NullMarked;
