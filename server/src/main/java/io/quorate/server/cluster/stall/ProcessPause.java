package io.quorate.server.cluster.stall;

/**
 * A period during which this process did not run.
 *
 * @param gcMillis the time spent on garbage collection during the pause
 */
record ProcessPause(TimeInterval interval, long gcMillis) {}
