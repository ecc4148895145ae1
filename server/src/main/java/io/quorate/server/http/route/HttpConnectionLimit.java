package io.quorate.server.http.route;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.security.ClientLimiter;
import java.io.IOException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.AbstractConnector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;

/**
 * Limits the number of HTTP connections. At the limit, new connections wait in the accept backlog.
 * To make room for them, idle connections are closed, and busy ones are closed after their next
 * response. Thread-safe.
 *
 * <p>A connection does not count while it serves a {@link LongRequest}, which has its own limits.
 * Otherwise, watches and lock waits could lock out each other and all short requests.
 *
 * <p>Jetty can shorten the idle timeout at the limit instead, but that timeout also fails responses
 * that are being written and requests that have arrived but have not been read.
 */
public final class HttpConnectionLimit
    implements SelectorManager.AcceptListener, HttpConfiguration.Customizer {
  /** A kind of request that holds its connection for a long time. */
  public enum LongRequest {
    WATCH("watches", 4),
    LOCK_WAIT("waiting lock requests", 8);

    private final String plural;

    /** These requests may use the process's capacity divided by this number. */
    private final int divisor;

    LongRequest(String plural, int divisor) {
      this.plural = plural;
      this.divisor = divisor;
    }
  }

  /** Other connections get a smaller share, because each can buffer 32 KiB of headers. */
  private static final int SHORT_REQUEST_DIVISOR = 16;

  /** The approximate heap of a connection that serves a long request. */
  private static final int CONNECTION_BYTES = 8 << 10;

  private static final int RETRY_AFTER_MS = 1000;
  private static final Duration MIN_IDLE_TIME = Duration.ofSeconds(1);
  private static final Duration EVICTION_INTERVAL = Duration.ofMillis(100);

  private final AbstractConnector connector;
  private final long capacity;
  private final int maxConnections;
  private final ClientLimiter clients;
  private final Map<SelectableChannel, ClientLimiter.Slot> slots = new ConcurrentHashMap<>();
  private final AtomicBoolean evictionScheduled = new AtomicBoolean();
  private volatile boolean reached;

  /** The open connections that do not serve a long request. */
  @GuardedBy("this")
  private final Set<SelectableChannel> counted = new HashSet<>();

  @GuardedBy("this")
  private final Multiset<LongRequest> exempt = EnumMultiset.create(LongRequest.class);

  /**
   * Creates a limit, which must be added to the connector as a bean.
   *
   * @param capacity the result of {@link #capacity(ProcessResources)}
   */
  public HttpConnectionLimit(ClientLimits limits, long capacity, AbstractConnector connector) {
    this.connector = connector;
    this.capacity = capacity;
    this.maxConnections = maxConnections(limits, capacity);
    this.clients = ClientLimiter.ofConnections(limits);
  }

  /** Returns the configured limit, or a lower one if the process cannot afford that. */
  public static int maxConnections(ClientLimits limits, long capacity) {
    return Math.clamp(capacity / SHORT_REQUEST_DIVISOR, 1, limits.total());
  }

  /** Returns the number of connections that would exhaust the file descriptors or the heap. */
  public static long capacity(ProcessResources process) {
    return Math.min(process.files().limit(), process.heapBytes() / CONNECTION_BYTES);
  }

  public static HttpConnectionLimit of(Request request) {
    return Objects.requireNonNull(
        request.getConnectionMetaData().getConnector().getBean(HttpConnectionLimit.class));
  }

  /**
   * Counts the connection of a request for data toward its client's limit.
   *
   * @throws LimitExceededException if the client has too many other connections
   */
  public void admit(Request request, ClientKey host) {
    ClientLimiter.Slot slot = slots.get(channelOf(request));
    if (slot != null) {
      slot.acquire(host);
    }
  }

  /**
   * Stops counting the connection of a request until its response is complete.
   *
   * @throws LimitExceededException if such requests have used up their share of the capacity
   */
  public void exempt(Request request, LongRequest kind) {
    SelectableChannel channel = channelOf(request);
    beginExemption(channel, kind);
    Request.addCompletionListener(request, _ -> endExemption(channel, kind));
    try {
      // A request that sends no heartbeats would never notice that its client's host has died.
      ((SocketChannel) channel).socket().setKeepAlive(true);
    } catch (IOException closed) {
      // The next read or write ends the request.
    }
  }

  public synchronized int count(LongRequest kind) {
    return exempt.count(kind);
  }

  public synchronized void beginExemption(SelectableChannel channel, LongRequest kind) {
    if (exempt.count(kind) >= capacity / kind.divisor) {
      throw new LimitExceededException(
          RETRY_AFTER_MS,
          "this node has no file descriptors or memory for more than %d %s over HTTP; retry later, use another node, or raise its limit on open files (ulimit -n) and memory.budget"
              .formatted(exempt.count(kind), kind.plural));
    }
    exempt.add(kind);
    ClientLimiter.Slot slot = slots.get(channel);
    if (slot != null) {
      slot.release();
    }
    counted.remove(channel);
    updateAccepting();
  }

  private synchronized void endExemption(SelectableChannel channel, LongRequest kind) {
    exempt.remove(kind);
    if (slots.containsKey(channel)) {
      counted.add(channel);
      updateAccepting();
    }
  }

  private static SelectableChannel channelOf(Request request) {
    EndPoint client = request.getConnectionMetaData().getConnection().getEndPoint();
    while (client instanceof EndPoint.Wrapper wrapper) {
      client = wrapper.unwrap();
    }
    return ((SocketChannelEndPoint) client).getChannel();
  }

  @Override
  public synchronized void onAccepting(SelectableChannel channel) {
    slots.put(channel, clients.newSlot());
    counted.add(channel);
    updateAccepting();
  }

  @Override
  public void onAcceptFailed(SelectableChannel channel, Throwable cause) {
    onClosed(channel);
  }

  @Override
  public synchronized void onClosed(SelectableChannel channel) {
    ClientLimiter.Slot slot = slots.remove(channel);
    if (slot != null) {
      slot.close();
    }
    counted.remove(channel);
    updateAccepting();
  }

  @GuardedBy("this")
  private void updateAccepting() {
    boolean full = counted.size() >= maxConnections;
    if (full != reached) {
      reached = full;
      connector.setAccepting(!full);
      if (full) {
        scheduleEviction();
      }
    }
  }

  /** Disables keep-alive at the limit, so that busy clients cannot lock out health probes. */
  @Override
  public Request customize(Request request, HttpFields.Mutable responseHeaders) {
    if (reached) {
      responseHeaders.put(HttpFields.CONNECTION_CLOSE);
    }
    return request;
  }

  private void scheduleEviction() {
    if (evictionScheduled.compareAndSet(false, true)) {
      var _ = connector.getScheduler().schedule(this::evictIdleConnections, EVICTION_INTERVAL);
    }
  }

  private void evictIdleConnections() {
    evictionScheduled.set(false);
    if (reached) {
      scheduleEviction();
    }
    for (EndPoint client : connector.getConnectedEndPoints()) {
      // Jetty has a pending read only while it waits for a request or for the rest of one. Failing
      // that read is atomic, so a request that arrives now is either served or never started.
      if (client instanceof SocketChannelEndPoint socket
          && isIdle(socket)
          && socket.getFillInterest().onFail(new TimeoutException("too many HTTP connections"))) {
        socket.close();
      }
    }
  }

  private static boolean isIdle(SocketChannelEndPoint socket) {
    try {
      // On an overloaded node, a request can wait in the socket's buffer for longer than this.
      return socket.isFillInterested()
          && socket.getIdleFor() >= MIN_IDLE_TIME.toMillis()
          && socket.getChannel().socket().getInputStream().available() == 0;
    } catch (IOException closed) {
      return true;
    }
  }
}
