/**
 * The server's read path.
 *
 * <p>{@code ReadService} first asks {@code ReadBarrier} to turn the requested consistency level
 * into a {@code ReadCondition}: an index that the local state must have applied, and a check that
 * must still pass after the data has been read. The barrier gets the index from {@code
 * ReadIndexResolver}, which uses {@code LeaderReadIndex} on the leader (querying the voters' terms)
 * and {@code RemoteReadIndex} on other nodes (querying the leader). The service then runs the
 * {@code ReadQuery} or scan on a snapshot of the local state, rechecks the condition, and adds the
 * response header. If the recheck fails, the read is retried once under a stricter condition.
 * {@code ScanCursorTable} holds the snapshots of paginated scans.
 *
 * <p>Concurrent reads share network round trips, with one round in flight and one queued. A read
 * never joins a round that started before it arrived, because only a later confirmation covers all
 * writes that were acknowledged before the read. Gets that arrive in the same client frame with the
 * same options are served as one {@code ReadBatch}, with one condition, one snapshot and one
 * recheck.
 *
 * <p>Threads: a single-key read that does not have to wait runs on the thread that starts it. After
 * a wait it runs on a virtual thread, and all other reads run on the threads of {@code
 * ReadScheduler}, so neither transport threads nor the apply thread read from disk.
 */
@NullMarked
package io.quorate.server.request.read;

import org.jspecify.annotations.NullMarked;
