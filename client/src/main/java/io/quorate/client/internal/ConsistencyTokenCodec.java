package io.quorate.client.internal;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.client.ConsistencyToken;
import java.util.Base64;

/**
 * Converts consistency tokens to and from text. The text is the protobuf message in base64url, so
 * clients in any language can parse it.
 */
public final class ConsistencyTokenCodec {
  private ConsistencyTokenCodec() {}

  public static String format(ConsistencyToken token) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(ProtoEncoder.token(token).toByteArray());
  }

  public static ConsistencyToken parse(String text) {
    try {
      var message =
          io.quorate.proto.v1.ConsistencyToken.parseFrom(Base64.getUrlDecoder().decode(text));
      if (message.getIndex() != 0 || message.getTerm() != 0) {
        return ProtoDecoder.token(message);
      }
    } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
      // Fall through to the exception below, which quotes the invalid token.
    }
    throw new IllegalArgumentException(
        "invalid consistency token \"" + text + "\"; pass a token returned by a write or a read");
  }
}
