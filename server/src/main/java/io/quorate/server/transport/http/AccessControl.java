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
 * Who may use the HTTP port. Whoever has the token may change something; a web page may only if it
 * came from this port itself.
 *
 * @param token empty = none is needed
 * @param local only this machine can reach the port
 * @param insecure others may change something without a token
 * @param host by which others reach this node
 */
public record AccessControl(String token, boolean local, boolean insecure, String host) {
  /** Throws HttpException if this request must not be served. */
  void check(Route<?, ?> route, Function<String, @Nullable String> headers) {
    String asked = headers.apply("Host");
    if (local && (route.changes() || !route.isPage()) && asked != null && !isOwn(asked)) {
      throw refused(
          "this port is for this machine: call it as localhost or by its address, or set"
              + " advertise_host to "
              + asked);
    }
    if (route.changes()) {
      checkOrigin(asked, headers.apply("Origin"), headers.apply("Sec-Fetch-Site"));
      checkToken(headers.apply("Authorization"));
    }
  }

  private void checkToken(@Nullable String given) {
    if (!token.isEmpty()) {
      byte[] expected = ("Bearer " + token).getBytes(UTF_8);
      if (given == null || !MessageDigest.isEqual(given.getBytes(UTF_8), expected)) {
        throw new HttpException(
            401,
            ErrorCode.REFUSED,
            "this call changes something: send the header Authorization: Bearer TOKEN, with the"
                + " token of http.token",
            Map.of("WWW-Authenticate", "Bearer"));
      }
    } else if (!local && !insecure) {
      throw refused(
          "other machines can reach this port, and it has no token: set http.token, or accept"
              + " changes from everybody with insecure: true");
    }
  }

  /**
   * Browsers say where a page came from. That it has the name by which it asks says nothing:
   * whoever owns a name can have it point to this node.
   */
  private void checkOrigin(@Nullable String asked, @Nullable String origin, @Nullable String site) {
    boolean foreign =
        (site != null && !List.of("same-origin", "none").contains(site))
            || (origin != null
                && (asked == null
                    || !List.of("http://" + asked, "https://" + asked).contains(origin)
                    || !isOwn(asked)));
    if (foreign) {
      throw refused("a web page of another origin must not change anything here");
    }
  }

  private boolean isOwn(String asked) {
    String name = asked.replaceFirst(":[0-9]*$", "");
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

  private static HttpException refused(String message) {
    return new HttpException(403, ErrorCode.REFUSED, message);
  }
}
