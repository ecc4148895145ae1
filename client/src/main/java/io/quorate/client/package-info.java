/**
 * The Java client for Quorate.
 *
 * <p>Create a {@link io.quorate.client.QuorateClient} with its builder or from a connection string.
 * The client is thread-safe and should live as long as the application. Its views, such as {@link
 * io.quorate.client.Kv}, {@link io.quorate.client.Leases} and {@link io.quorate.client.Admin}, are
 * immutable and cheap to create. The implementation is asynchronous ({@code kv().async()}), and
 * blocking calls wait for the same futures.
 *
 * <p>The client makes three guarantees:
 *
 * <ul>
 *   <li><b>Every call terminates.</b> One deadline covers a call and all of its retries, regardless
 *       of how the nodes behave.
 *   <li><b>A write is applied at most once.</b> Each write carries a session ID and a sequence
 *       number, and every retry carries the same pair, whichever node receives it.
 *   <li><b>Failures report their outcome.</b> A {@link io.quorate.client.QuorateException} says
 *       whether the operation was applied, was not applied, or has an unknown outcome. {@link
 *       io.quorate.client.QuorateClient#resolve} determines an unknown outcome.
 * </ul>
 *
 * <p>A duration, size or count that is out of range causes an {@link IllegalArgumentException}
 * before anything is sent. The time to wait for a lock, an event or a recipe may have any length,
 * and a call does not wait if it is zero or negative.
 *
 * <p>Signatures use only JDK types and the types of this package. Options are immutable classes
 * with factories and {@code with} methods, and results are interfaces, so both can grow in a minor
 * release. Both can be printed, and compared with {@code equals}.
 */
@NullMarked
package io.quorate.client;

import org.jspecify.annotations.NullMarked;
