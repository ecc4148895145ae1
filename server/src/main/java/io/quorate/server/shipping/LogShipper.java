package io.quorate.server.shipping;

import com.google.common.cache.CacheBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;

/**
 * Ships the log of a member or a mirror to the mirrors that follow it directly. Each of them has a
 * {@link TailStream} with its own thread. Thread-safe.
 */
public final class LogShipper implements AutoCloseable {
  /** The maximum number of mirrors that can follow one node directly. */
  public static final int MAX_STREAMS = 32;

  /** The form of the ID with which a mirror identifies itself. */
  static final Pattern NODE_ID = Pattern.compile("[A-Za-z0-9-]{1,64}");

  private final Upstream upstream;
  private final MirrorTracker tracker;
  private final LongAdder bytesSent = new LongAdder();
  private final ThreadFactory threads = NodeThreads.platform().name("quorate-tail-", 0).factory();

  /** The refusals that were logged in the last minute. A refused mirror keeps retrying. */
  private final Set<String> loggedRefusals =
      Collections.newSetFromMap(
          CacheBuilder.newBuilder()
              .expireAfterWrite(Duration.ofMinutes(1))
              .maximumSize(MirrorTracker.MAX_MIRRORS)
              .<String, Boolean>build()
              .asMap());

  @GuardedBy("this")
  private final Set<TailStream> streams = new HashSet<>();

  @GuardedBy("this")
  private boolean closed;

  public LogShipper(Upstream upstream, MirrorTracker tracker) {
    this.upstream = upstream;
    this.tracker = tracker;
  }

  public Upstream upstream() {
    return upstream;
  }

  public MirrorTracker tracker() {
    return tracker;
  }

  /**
   * Starts to serve a mirror's stream.
   *
   * @throws RequestException if this node is stopping, or already has {@link #MAX_STREAMS} streams
   */
  public synchronized TailStream open(TailStream.Sink sink) {
    if (closed) {
      throw RequestException.unavailable("this node is stopping");
    }
    if (streams.size() >= MAX_STREAMS) {
      throw RequestException.overloaded(
          5_000,
          "%d mirrors already follow this node; list one of them in mirror.upstreams instead"
              .formatted(MAX_STREAMS));
    }
    var stream = new TailStream(this, sink);
    streams.add(stream);
    threads.newThread(stream::run).start();
    return stream;
  }

  /**
   * Retains the entries after the snapshot that is about to be created for a mirror.
   *
   * @throws RequestException if this node cannot serve mirrors
   */
  public void beginFullSync(String nodeId) {
    Optional<String> refusal = upstream.refusal();
    if (refusal.isPresent()) {
      throw RequestException.unavailable(refusal.get());
    }
    tracker.onDownload(nodeId, upstream.state().applied().index());
  }

  /** Returns the number of log bytes that have been sent to mirrors. */
  public long bytesSent() {
    return bytesSent.sum();
  }

  /** Returns the number of mirrors that are directly connected and receive the log. */
  public synchronized int connectedMirrors() {
    return (int) streams.stream().filter(TailStream::isFollowing).count();
  }

  void onSent(long bytes) {
    bytesSent.add(bytes);
  }

  /** Returns true unless the same refusal was logged recently. */
  boolean shouldLog(String refusal) {
    return loggedRefusals.add(refusal);
  }

  /** Ends the earlier streams of a mirror that has reconnected. */
  synchronized void onStarted(TailStream stream) {
    streams.stream()
        .filter(other -> !other.equals(stream) && other.nodeId().equals(stream.nodeId()))
        .forEach(other -> other.end("another stream was opened with the same node ID"));
  }

  void onEnded(TailStream stream, boolean followed) {
    synchronized (this) {
      streams.remove(stream);
      if (followed && streams.stream().noneMatch(it -> it.nodeId().equals(stream.nodeId()))) {
        tracker.onDisconnected(stream.nodeId());
      }
    }
    tracker.refreshTopology();
  }

  /** Ends all streams, and waits briefly for their threads. */
  @Override
  public void close() {
    List<TailStream> open;
    synchronized (this) {
      closed = true;
      open = List.copyOf(streams);
    }
    open.forEach(stream -> stream.end("this node is stopping or reopening its data"));
    open.forEach(TailStream::awaitEnd);
  }
}
