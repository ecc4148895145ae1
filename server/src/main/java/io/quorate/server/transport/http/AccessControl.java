package io.quorate.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.proto.v1.ErrorCode;
import java.net.InetAddress;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The access policy of the HTTP server. Requests that modify state require the bearer token, if one
 * is configured. Browsers may send such requests only from pages that this server has served.
 *
 * @param token the bearer token; empty if none is configured
 * @param local whether the port is reachable only from this machine
 * @param insecure whether remote clients may modify state when no token is configured
 * @param host the host name that this node advertises
 */
public record AccessControl(String token, boolean local, boolean insecure, String host) {
  /**
   * Checks that a request is allowed.
   *
   * @throws HttpException with status 401 or 403 if the request must be rejected
   */
  void check(Route<?, ?> route, Function<String, @Nullable String> headers) {
    String hostHeader = headers.apply("Host");
    if (local
        && (route.mutating() || !route.isParameterless())
        && hostHeader != null
        && !isOwnHost(hostHeader)) {
      throw forbidden(
          "this port accepts only local requests; connect via localhost or an IP address, or set"
              + " advertise_host to "
              + hostHeader);
    }
    if (route.mutating()) {
      checkOrigin(hostHeader, headers.apply("Origin"), headers.apply("Sec-Fetch-Site"));
      checkToken(headers.apply("Authorization"));
    }
  }

  private void checkToken(@Nullable String authorization) {
    if (!token.isEmpty()) {
      byte[] expected = ("Bearer " + token).getBytes(UTF_8);
      if (authorization == null
          || !MessageDigest.isEqual(authorization.getBytes(UTF_8), expected)) {
        throw new HttpException(
            401,
            ErrorCode.REFUSED,
            "this request modifies state and requires a valid token; send the header Authorization:"
                + " Bearer TOKEN with the value of http.token",
            Map.of("WWW-Authenticate", "Bearer"));
      }
    } else if (!local && !insecure) {
      throw forbidden(
          "changes are disabled because this port is reachable from other machines and has no"
              + " token; set http.token, or set insecure: true to allow unauthenticated changes");
    }
  }

  /**
   * Rejects cross-origin requests from browsers. An Origin header that matches the Host header is
   * not sufficient, because an attacker can point any DNS name at this node (DNS rebinding).
   */
  private void checkOrigin(
      @Nullable String hostHeader, @Nullable String origin, @Nullable String site) {
    boolean crossOrigin =
        (site != null && !List.of("same-origin", "none").contains(site))
            || (origin != null
                && (hostHeader == null
                    || !List.of("http://" + hostHeader, "https://" + hostHeader).contains(origin)
                    || !isOwnHost(hostHeader)));
    if (crossOrigin) {
      throw forbidden("cross-origin requests are not allowed to modify state");
    }
  }

  private boolean isOwnHost(String hostHeader) {
    String name = hostHeader.replaceFirst(":[0-9]*$", "");
    if (name.equalsIgnoreCase("localhost") || name.equalsIgnoreCase(host)) {
      return true;
    }
    try {
      InetAddress.ofLiteral(name.replaceAll("[\\[\\]]", ""));
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static HttpException forbidden(String message) {
    return new HttpException(403, ErrorCode.REFUSED, message);
  }
}
