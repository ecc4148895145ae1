/**
 * Threads and waiting: duties that run at intervals, blocking calls that are bounded, and what is
 * closed in reverse order at the end.
 */
@NullMarked
package io.quorate.server.concurrent;

import org.jspecify.annotations.NullMarked;
