/**
 * Client sessions, which provide exactly-once semantics. A session is opened by a log entry. The
 * result of each operation is stored in the replicated state under (session ID, sequence number),
 * so a retry receives the original result even after a failover or restart.
 *
 * <p>An operation is in one of four states: unknown; recorded, with a result; abandoned, with a
 * tombstone that prevents it from ever being applied; or acknowledged by the client. Once an
 * operation is acknowledged, its result is discarded and retries are rejected.
 *
 * <p>Clients without a session, such as HTTP clients, get the same guarantee for a limited time
 * from {@link io.quorate.session.IdempotencyTable}.
 */
@NullMarked
package io.quorate.session;

import org.jspecify.annotations.NullMarked;
