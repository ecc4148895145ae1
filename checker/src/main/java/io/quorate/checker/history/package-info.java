/**
 * Reads recorded histories, whose format {@link io.quorate.history} describes.
 *
 * <p>{@link io.quorate.checker.history.HistoryReader} streams: its memory grows with the number of
 * processes, not of lines. Whatever is wrong with a line is reported with the line's number. {@link
 * io.quorate.checker.history.History} groups operations by key for the checkers.
 */
@NullMarked
package io.quorate.checker.history;

import org.jspecify.annotations.NullMarked;
