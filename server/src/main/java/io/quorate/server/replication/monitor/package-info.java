/** Tracks the progress and lag of every replica, and publishes them to all members. */
@NullMarked
package io.quorate.server.replication.monitor;

import org.jspecify.annotations.NullMarked;
