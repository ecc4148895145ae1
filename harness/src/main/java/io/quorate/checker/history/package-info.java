/**
 * Reads recorded histories in the format described in the package {@code io.quorate.history}.
 *
 * <p>{@link io.quorate.checker.history.HistoryReader} streams its input, so its memory use grows
 * with the number of processes rather than the number of lines. Errors include the line number.
 * {@link io.quorate.checker.history.History} groups the operations by key for the checkers.
 */
@NullMarked
package io.quorate.checker.history;

import org.jspecify.annotations.NullMarked;
