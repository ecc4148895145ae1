/**
 * The server's write path. The leader validates a write, batches it into a log entry, and replies
 * once its write concern is satisfied. Other nodes forward writes to the leader.
 */
@NullMarked
package io.quorate.server.request.write;

import org.jspecify.annotations.NullMarked;
