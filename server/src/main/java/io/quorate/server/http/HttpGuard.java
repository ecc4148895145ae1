package io.quorate.server.http;

import com.google.common.base.CharMatcher;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Caller;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.Route;
import io.quorate.server.security.Rule;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The protections of the HTTP port. Besides passing {@code Admission}, a request must not be one
 * that another site has made a browser send. A browser presents its client certificate to this
 * server on behalf of any page, so these checks apply with and without access control.
 *
 * @param local whether the port is reachable only from this machine
 * @param insecure whether remote clients may modify state without credentials while access control
 *     is off
 * @param hosts the names by which clients may address this node, besides localhost and IP addresses
 */
public record HttpGuard(boolean local, boolean insecure, List<String> hosts) {
  private static final Pattern SCHEME = Pattern.compile("^https?://");
  private static final Pattern PORT = Pattern.compile(":[0-9]*$");
  private static final CharMatcher BRACKETS = CharMatcher.anyOf("[]");

  /** Throws an HttpException with status 403 if a browser must not send the request. */
  void checkBrowser(Route<?, ?> route, Function<String, @Nullable String> headers) {
    if (route.rule() != Rule.PUBLIC && (route.mutating() || !route.isParameterless())) {
      checkHost(headers.apply("Host"));
    }
    if (route.mutating()) {
      checkOrigin(headers);
    }
  }

  /**
   * Makes all checks for an authorized {@link GatewayCall}. Any page can post a form to the
   * gateway, which accepts all content types, so the origin of reads is checked too.
   */
  void checkGateway(
      boolean mutating, Caller authorized, Function<String, @Nullable String> headers) {
    checkHost(headers.apply("Host"));
    checkOrigin(headers);
    checkAnonymous(mutating, authorized);
  }

  private void checkHost(@Nullable String hostHeader) {
    if (local && hostHeader != null && !isOwnHost(hostHeader)) {
      throw forbidden(
          "this port accepts only local requests; connect via localhost or an IP address, or add "
              + hostName(hostHeader)
              + " to listen.http_allowed_hosts");
    }
  }

  /** Throws an HttpException with status 403 if a change needs credentials on this port. */
  void checkAnonymous(boolean mutating, Caller authorized) {
    if (mutating && !local && !insecure && authorized.principal().name().isEmpty()) {
      throw forbidden(
          "changes without credentials are disabled because this port is reachable from other"
              + " machines; present a client certificate or a token, or set insecure: true");
    }
  }

  /**
   * Rejects cross-origin requests from browsers. A proxy may change the Host header, so it is
   * compared with the origin only if the browser has not sent its own verdict in Sec-Fetch-Site.
   * The origin must also be a known name, because an attacker can point any DNS name at this node
   * (DNS rebinding).
   */
  private void checkOrigin(Function<String, @Nullable String> headers) {
    String hostHeader = headers.apply("Host");
    String origin = headers.apply("Origin");
    String site = headers.apply("Sec-Fetch-Site");
    if (site != null && !List.of("same-origin", "none").contains(site)) {
      throw forbidden("cross-origin requests are not allowed to modify state");
    }
    if (origin == null) {
      return;
    }
    String authority = SCHEME.matcher(origin).replaceFirst("");
    if (!"same-origin".equals(site) && !authority.equals(hostHeader)) {
      throw forbidden(
          "cross-origin requests are not allowed to modify state: Origin is %s, but Host is %s; a proxy must pass on the client's Host header with its port"
              .formatted(origin, hostHeader));
    }
    if (!isOwnHost(authority)) {
      throw forbidden(
          "pages from %s are not allowed to modify state; if that is a name of this node, add it to listen.http_allowed_hosts"
              .formatted(hostName(authority)));
    }
  }

  private static String hostName(String hostHeader) {
    return PORT.matcher(hostHeader).replaceFirst("");
  }

  private boolean isOwnHost(String hostHeader) {
    String name = hostName(hostHeader);
    if (name.equalsIgnoreCase("localhost") || hosts.stream().anyMatch(name::equalsIgnoreCase)) {
      return true;
    }
    try {
      InetAddress.ofLiteral(BRACKETS.removeFrom(name));
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static HttpException forbidden(String message) {
    return new HttpException(403, ErrorCode.REFUSED, message);
  }
}
