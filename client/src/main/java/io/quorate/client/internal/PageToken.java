package io.quorate.client.internal;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/**
 * The continuation token of a scan: the node that holds the scan's snapshot, and that node's own
 * page token. The text form is {@code node|token} in base64url.
 *
 * @param node the node's ID, or its address if it has not reported an ID
 */
record PageToken(String node, ByteString page) {

  /** Returns the text token for the next page, or empty if there are no more pages. */
  static Optional<String> next(String node, ByteString page) {
    return page.isEmpty() ? Optional.empty() : Optional.of(new PageToken(node, page).text());
  }

  static PageToken parse(String text) {
    try {
      var bytes = ByteString.copyFrom(Base64.getUrlDecoder().decode(text));
      for (var i = 1; i < bytes.size(); i++) {
        if (bytes.byteAt(i) == '|') {
          return new PageToken(bytes.substring(0, i).toStringUtf8(), bytes.substring(i + 1));
        }
      }
    } catch (IllegalArgumentException e) {
      // Fall through to the exception below, which quotes the invalid token.
    }
    throw new IllegalArgumentException(
        "invalid page token \"" + text + "\"; pass the token returned with the previous page");
  }

  private String text() {
    var bytes = ByteString.copyFrom(node + "|", StandardCharsets.UTF_8).concat(page);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }
}
