package io.quorate.server.security;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides from a new connection's first byte whether it uses TLS and is allowed, limits unfinished
 * handshakes, and logs refusals. The gRPC and Raft ports share this logic, because they use
 * different copies of Netty. Thread-safe.
 */
public final class PortGuard {
  /** The time after which a connection that has not completed its handshake is closed. */
  public static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

  /** The maximum number of unfinished handshakes, each of which buffers up to one TLS record. */
  public static final int MAX_HANDSHAKES = 1000;

  static final String TLS_REQUIRED = "this port requires TLS, but the connection is plaintext";

  private static final Logger LOG = LoggerFactory.getLogger(PortGuard.class);
  private static final byte TLS_HANDSHAKE_RECORD = 0x16;

  /** What a transport must do with the bytes that it has received on a new connection. */
  public enum Action {
    START_TLS,
    START_PLAINTEXT,
    /** Discard the bytes, and send {@link PortGuard#tlsRequiredFrames}. */
    REQUIRE_TLS,
    DISCARD
  }

  private final String port;
  private final TransportSecurity security;
  private final RateLimitedLog log = RateLimitedLog.of(LOG);

  /** The connections with an unfinished TLS handshake, oldest first. */
  @GuardedBy("this")
  private final SequencedSet<Connection> handshakes = new LinkedHashSet<>();

  /** Creates a guard for the port that log messages call {@code port}. */
  public PortGuard(String port, TransportSecurity security) {
    this.port = port;
    this.security = security;
  }

  /** Returns a socket address as host:port. */
  public static String format(@Nullable SocketAddress address) {
    String text = String.valueOf(address);
    return text.substring(text.indexOf('/') + 1);
  }

  /**
   * Returns an empty HTTP/2 SETTINGS frame and a GOAWAY frame (RFC 9113, section 6.8). gRPC clients
   * include the latter's debug text in their error, and report REFUSED_STREAM as UNAVAILABLE.
   */
  public static ByteBuffer tlsRequiredFrames() {
    byte settings = 4;
    byte goAway = 7;
    int refusedStream = 7;
    byte[] text = TLS_REQUIRED.getBytes(US_ASCII);
    ByteBuffer frames = ByteBuffer.allocate(26 + text.length);
    // A frame header consists of the length (24 bits), the type, the flags and the stream ID.
    frames.putInt(settings).put((byte) 0).putInt(0);
    frames.putInt(((8 + text.length) << 8) | goAway).put((byte) 0).putInt(0);
    return frames.putInt(0).putInt(refusedStream).put(text).flip();
  }

  /**
   * Returns whether the server must stay silent until the client's first byte. Without TLS, it
   * sends its HTTP/2 settings immediately.
   */
  public boolean waitsForClient() {
    return security.mode().acceptsTls();
  }

  /**
   * Starts tracking an accepted connection.
   *
   * @param close the action that closes the connection; it must be thread-safe and must not block
   */
  public Connection onAccepted(@Nullable SocketAddress remote, Runnable close) {
    return new Connection(format(remote), close);
  }

  /** Logs why a connection from host:port was refused, unless too many refusals were logged. */
  public void logRefusal(String address, String reason) {
    log.warn("refused a connection to the " + port + " port from", address, reason);
  }

  /** Returns the reason to log for a failed handshake. */
  public static String explainHandshakeFailure(Throwable cause) {
    return TlsFailures.explain(cause).orElse("it closed the connection during the TLS handshake");
  }

  /** Registers a handshake, and returns the oldest one if there are now too many. */
  private synchronized Optional<Connection> startHandshake(Connection connection) {
    handshakes.add(connection);
    return handshakes.size() > MAX_HANDSHAKES
        ? Optional.of(handshakes.removeFirst())
        : Optional.empty();
  }

  private synchronized void endHandshake(Connection connection) {
    handshakes.remove(connection);
  }

  /** The state of one accepted connection. Its methods are called on its event loop. */
  public final class Connection {
    private final String address;
    private final Runnable close;
    private final AtomicBoolean refusalLogged = new AtomicBoolean();
    private boolean toldToUseTls;
    private Runnable unwatch = () -> {};

    private Connection(String address, Runnable close) {
      this.address = address;
      this.close = close;
    }

    /** Handles received bytes, until the result is to start TLS or plaintext. */
    public Action onData(byte first, int length) {
      if (toldToUseTls) {
        logPlaintext();
        return Action.DISCARD;
      }
      if (first == TLS_HANDSHAKE_RECORD) {
        if (!security.mode().acceptsTls()) {
          refuse("it uses TLS, but tls.mode is disabled on this node");
          return Action.DISCARD;
        }
        startHandshake(this)
            .ifPresent(oldest ->
                oldest.refuse("more than " + MAX_HANDSHAKES + " TLS handshakes are open"));
        return Action.START_TLS;
      }
      if (security.mode().acceptsPlaintext()) {
        return Action.START_PLAINTEXT;
      }
      // The connection stays open until the client closes it or it times out, because a reset could
      // discard the explanation. A process probe sends only one byte, and is not logged.
      toldToUseTls = true;
      if (length > 1) {
        logPlaintext();
      }
      return Action.REQUIRE_TLS;
    }

    public void onHandshakeSucceeded(SSLSession session) {
      endHandshake(this);
      unwatch =
          security.connections().watch(address, () -> security.isStillTrusted(session), close);
    }

    /** Logs a TLS error. A client that merely disconnects, as in a shutdown, is not logged. */
    public void onHandshakeFailed(Throwable cause) {
      TlsFailures.explain(cause).ifPresent(this::logRefusal);
    }

    public void onTimeout() {
      refuse("it did not complete a handshake within " + HANDSHAKE_TIMEOUT.toSeconds() + " s");
    }

    public void onClosed() {
      endHandshake(this);
      unwatch.run();
    }

    private void logPlaintext() {
      logRefusal("it does not use TLS, but tls.mode is require on this node");
    }

    private void refuse(String reason) {
      logRefusal(reason);
      close.run();
    }

    private void logRefusal(String reason) {
      if (!refusalLogged.getAndSet(true)) {
        PortGuard.this.logRefusal(address, reason);
      }
    }
  }
}
