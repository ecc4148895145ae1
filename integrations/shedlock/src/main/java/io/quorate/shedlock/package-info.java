/** Provides locks for ShedLock, which runs a scheduled task on one instance at a time. */
@NullMarked
package io.quorate.shedlock;

import org.jspecify.annotations.NullMarked;
