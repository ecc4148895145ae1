/** The handlers of the administrative calls that need a running Raft group. */
@NullMarked
package io.quorate.server.cluster.admin;

import org.jspecify.annotations.NullMarked;
