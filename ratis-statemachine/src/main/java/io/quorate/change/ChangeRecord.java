package io.quorate.change;

import io.quorate.proto.internal.v1.Change;

/**
 * A record of the change log.
 *
 * @param counter the position in the change log; counters start at 1 and have no gaps
 */
public record ChangeRecord(long counter, Change change) {}
