package io.quorate.server.security;

import io.quorate.server.api.Credentials;
import io.quorate.server.api.RequestException;
import java.net.SocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a node-to-node call comes from a node, and that the node's certificate is valid for
 * the member that the call names as its sender. Thread-safe.
 */
public final class PeerVerifier {
  private static final Logger LOG = LoggerFactory.getLogger(PeerVerifier.class);

  /**
   * A node that is, or is configured to become, a member of the cluster.
   *
   * @param id the peer ID, or empty if only the configuration names the node
   * @param address the advertised gRPC address, as host:port
   */
  public record Member(String id, String name, String address) {}

  /**
   * A refused call.
   *
   * @param address the caller's host:port
   * @param method the full name of the gRPC method
   */
  public record Refusal(
      String address, Credentials credentials, String method, RequestException reason) {}

  private final TransportSecurity security;
  private final Supplier<List<Member>> members;
  private final Consumer<Refusal> listener;
  private final RateLimitedLog log = RateLimitedLog.of(LOG);

  /**
   * Creates a verifier.
   *
   * @param members supplies the members that this node knows
   * @param listener receives every refusal; it must not block
   */
  public PeerVerifier(
      TransportSecurity security, Supplier<List<Member>> members, Consumer<Refusal> listener) {
    this.security = security;
    this.members = members;
    this.listener = listener;
  }

  /** Returns a verifier that accepts any node's certificate for any sender, and audits nothing. */
  public static PeerVerifier withoutMembers(TransportSecurity security) {
    return new PeerVerifier(security, List::of, _ -> {});
  }

  public TransportSecurity security() {
    return security;
  }

  /**
   * Checks that a new call comes from a node.
   *
   * @param session the connection's TLS session, or null for a plaintext connection
   * @throws RequestException if it does not
   */
  public Call startCall(
      String method, @Nullable SocketAddress remote, @Nullable SSLSession session) {
    var call = new Call(method, remote, security.identify(session));
    call.check(() -> security.requirePeer(session));
    return call;
  }

  /**
   * Checks that a new call comes from a node or a mirror, and is otherwise like {@link #startCall}.
   */
  public Call startShippingCall(
      String method, @Nullable SocketAddress remote, @Nullable SSLSession session) {
    var call = new Call(method, remote, security.identify(session));
    if (!(call.credentials instanceof Credentials.MirrorCertificate)) {
      call.check(() -> security.requirePeer(session));
    }
    return call;
  }

  /** Checks the messages of one call. Not thread-safe. */
  public final class Call {
    private final String method;
    private final @Nullable SocketAddress remote;
    private final Credentials credentials;

    /** The ID of the known member that this call has proven to be. */
    private @Nullable String verifiedId;

    private Call(String method, @Nullable SocketAddress remote, Credentials credentials) {
      this.method = method;
      this.remote = remote;
      this.credentials = credentials;
    }

    /** Returns whether the caller has a certificate, without which messages need no check. */
    public boolean hasCertificate() {
      return credentials instanceof Credentials.NodeCertificate;
    }

    /**
     * Checks a message that names its sender only by peer ID.
     *
     * @throws RequestException if the certificate is not valid for that member
     */
    public void requireSender(String id) {
      requireSender(id, "");
    }

    /**
     * Checks a message that names its sender by peer ID. Any node may use an ID that this node does
     * not know yet, because this node's log may be behind.
     *
     * @param address the sender's address according to the message, which differs from the known
     *     one after the sender has moved; empty if the message has none
     * @throws RequestException if the certificate is not valid for that member
     */
    public void requireSender(String id, String address) {
      if (!hasCertificate() || id.equals(verifiedId)) {
        return;
      }
      List<Member> known = members.get();
      Optional<Member> member =
          known.stream().filter(other -> !id.isEmpty() && other.id().equals(id)).findFirst();
      if (member.isPresent()) {
        require(member.get().name(), address.isEmpty() ? member.get().address() : address, known);
        verifiedId = id;
      }
    }

    /**
     * Checks a message in which the sender introduces itself. The certificate must be valid both
     * for the given name and for the member that has the given ID.
     *
     * @throws RequestException if it is not
     */
    public void requireSender(Member sender) {
      if (hasCertificate()) {
        require(sender.name(), sender.address(), members.get());
        requireSender(sender.id(), sender.address());
      }
    }

    private void require(String name, String address, List<Member> known) {
      String host =
          address.substring(0, Math.max(0, address.lastIndexOf(':'))).replaceAll("[\\[\\]]", "");
      check(() ->
          security.requireMember(
              credentials,
              name,
              host,
              other -> known.stream().map(Member::name).anyMatch(other::equals)));
    }

    private void check(Runnable requirement) {
      try {
        requirement.run();
      } catch (RequestException e) {
        String address = PortGuard.format(remote);
        log.warn("refused a node-to-node call from", address, e.error().getMessage());
        listener.accept(new Refusal(address, credentials, method, e));
        throw e;
      }
    }
  }
}
