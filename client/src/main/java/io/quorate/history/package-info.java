/**
 * Records histories: the operations that an application sent to a store, their results and their
 * timing. {@code quorate drill check} reads and checks these histories.
 *
 * <p><b>File format.</b> As in Jepsen, each line is one JSON object: {@code
 * {"process":0,"type":"invoke","f":"write","key":"a","value":"1","time":12}}. A process runs one
 * operation at a time. Each {@code invoke} is followed by {@code ok} (succeeded), {@code fail}
 * (definitely did not take effect) or {@code info} (unknown outcome). An operation without a
 * completion also has an unknown outcome. {@code time} is in nanoseconds, and all files that are
 * checked together must use the same clock. {@link io.quorate.history.OperationKind} defines the
 * values of {@code f} and the format of {@code value}; other kinds are parsed and ignored.
 *
 * <p><b>Optional fields.</b> These fields may appear in the invocation or in the completion, which
 * takes precedence. Unknown fields are ignored, so writers may add their own.
 *
 * <ul>
 *   <li>{@code version} is the version that was written or read, as a number or as {@code
 *       [generation,number]}. It gives the checkers the order of writes, so that they need not
 *       search for it. For a failed write, it is the version that was found instead, or 0 if the
 *       key was absent.
 *   <li>{@code expected} is the version that a write or delete requires the key to have. It is
 *       meant for stores with consecutive versions, where the write then creates the next version.
 *       A 0 in {@code [generation,number]} matches any value. A write without this field is
 *       unconditional. A write that requires an absent key is a {@code cas} from null.
 *   <li>{@code session} names the session whose guarantees apply. {@code consistency} and {@code
 *       staleness_ms} state the guarantee that a read claims.
 *   <li>{@code fence} and {@code until} apply to locks, and {@code scan} and {@code index} to scan
 *       pages.
 *   <li>{@code node}, {@code operation} and {@code attempts} (the number of times that the request
 *       was sent) are informational.
 * </ul>
 *
 * <p>{@link io.quorate.history.Recorder} never blocks a caller. If it cannot keep up, it drops keys
 * and marks them in the file. It samples by key, because a key with any missing operation cannot be
 * checked.
 *
 * <p>This module depends only on the JDK, because every application that uses the client includes
 * it.
 */
@NullMarked
package io.quorate.history;

import org.jspecify.annotations.NullMarked;
