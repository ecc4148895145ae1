package io.quorate.client;

import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/**
 * Configures and starts a watch. Obtain an instance from {@link Kv#watch(Bytes)}, {@link
 * Kv#watchPrefix(Bytes)} or {@link DocumentCollection#watch()}, and finish with {@link #open},
 * {@link #listen} or {@link #publisher}.
 *
 * <pre>{@code
 * try (Watch watch = client.kv().watchPrefix("config/").withSnapshot().open()) {
 *   for (WatchEvent event : watch) {
 *     event.kv().ifPresent(kv -> System.out.println(event.type() + " " + kv.keyString()));
 *   }
 * }
 * }</pre>
 *
 * <p>A watch delivers every matching change once, in the order in which the cluster applied it. By
 * default, it starts at the current state. {@link #withSnapshot}, {@link #resumeAfter}, {@link
 * #startAfter} and {@link #startAtRevision} select another start; the last of these calls takes
 * effect.
 *
 * <p>The view that created the builder supplies the read preference, which selects the node, the
 * consistency level, which determines how fresh the current state is, and the timeout for
 * establishing the watch. If an established watch loses its node, it resumes on another one without
 * a gap or a duplicate, and keeps trying until it is closed. Only these errors end it:
 *
 * <ul>
 *   <li>{@link CursorExpiredException}: the changes after its position are no longer retained.
 *   <li>{@link RolledBackException}: a restore or a forced promotion has discarded its position.
 *   <li>{@link WrongClusterException}: its position belongs to another cluster.
 *   <li>{@link PermissionDeniedException} or {@link UnauthenticatedException}: the caller may not
 *       read the watched data, or no longer may.
 * </ul>
 *
 * <p>After one of the first three, discard the state derived from the events, and start again with
 * a snapshot.
 *
 * <p>A consumer that falls behind makes the node stop sending. The client then buffers about 6 MiB
 * for that watch, and other calls and watches are not delayed.
 *
 * <p>Instances are immutable and thread-safe, and can start any number of watches.
 */
public interface WatchBuilder {
  /**
   * Returns a builder that delivers the existing keys or documents first, then a {@link
   * WatchEvent.Type#SNAPSHOT_COMPLETE} marker, and then the changes.
   *
   * <p>If the snapshot is interrupted or consumed slowly, changes to the keys that were already
   * delivered can precede the marker. In either case, applying all events up to the marker yields
   * the state at the marker's revision.
   */
  WatchBuilder withSnapshot();

  /**
   * Returns a builder that continues an earlier watch, even one of another process.
   *
   * @param cursor a {@link WatchEvent#cursor} or {@link WatchHandle#cursor} of a watch on the same
   *     key, prefix or collection
   */
  WatchBuilder resumeAfter(String cursor);

  /**
   * Returns a builder that delivers every change after an earlier read or write, and none that the
   * read or write has made or seen.
   */
  WatchBuilder startAfter(ConsistencyToken token);

  /**
   * Returns a builder that delivers the changes with the given revision or a higher one. To
   * continue after a read, a write or a complete transaction, pass its revision plus 1.
   *
   * <p>The watch fails with {@link RolledBackException} if the preceding revision was discarded.
   * Unlike a cursor or a token, a revision does not identify its cluster.
   *
   * @param revision at least 1, and at most the cluster's current revision plus 1
   * @throws IllegalArgumentException if the revision is less than 1
   */
  WatchBuilder startAtRevision(long revision);

  /** {@return a builder whose events omit values and metadata} */
  WatchBuilder withKeysOnly();

  /**
   * Returns a builder whose events include the {@linkplain WatchEvent#previous previous record} of
   * their key. The cluster needs the setting {@code watch.previous_values}. The watch fails with
   * {@link CursorExpiredException} if a previous record was not kept, and with {@link
   * InvalidArgumentException} if it watches a collection.
   */
  WatchBuilder withPreviousValues();

  /**
   * Returns a builder that also delivers a {@link WatchEvent.Type#PROGRESS} marker when the watch
   * is established, and about once per second while it is connected and idle. Saving the cursors of
   * these markers keeps the saved position of a quiet watch from expiring.
   */
  WatchBuilder withProgress();

  /**
   * Returns a builder that calls listeners and subscribers on the given executor. By default, each
   * watch borrows a thread from a pool of the client while it has events to deliver, so a callback
   * may block.
   *
   * @param executor the executor; if it runs tasks on the calling thread, which is the client's I/O
   *     thread, callbacks must not block
   */
  WatchBuilder withExecutor(Executor executor);

  /**
   * Starts a watch whose events the caller pulls. Blocks until the watch is established, so it
   * receives every write that starts after this method returns.
   *
   * @return the watch, which the caller must close
   * @throws InvalidArgumentException if the cursor is malformed, or the key or name is invalid
   * @throws FutureRevisionException if the start revision is higher than the next revision
   * @throws OverloadedException if the caller or the nodes have too many watches
   * @throws QuorateException if the watch cannot be established within the timeout, or fails with
   *     one of the errors in the class description
   */
  Watch open();

  /**
   * Starts a watch that passes its events to a listener. Blocks until the watch is established, so
   * it receives every write that starts after this method returns.
   *
   * @param listener the listener, which may be called before this method returns
   * @return the handle, which the caller must close
   * @throws QuorateException if the watch cannot be established, as for {@link #open}; the listener
   *     is not called
   */
  WatchHandle listen(WatchListener listener);

  /**
   * Returns a publisher that starts a separate watch for each subscriber, and delivers only as many
   * events as the subscriber has requested.
   *
   * <p>Subscribing does not block. {@code onSubscribe} is called once the watch is established or
   * has failed. {@code onError} receives the {@link QuorateException} that ended the watch, after
   * all earlier events, and {@code onComplete} is called if the client is closed.
   *
   * @return the publisher, which is thread-safe
   */
  Flow.Publisher<WatchEvent> publisher();
}
