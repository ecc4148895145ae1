/**
 * Concurrency utilities: periodic tasks, deadline-bounded waits, fatal error handling, and closing
 * resources in reverse order on shutdown.
 */
@NullMarked
package io.quorate.server.concurrent;

import org.jspecify.annotations.NullMarked;
