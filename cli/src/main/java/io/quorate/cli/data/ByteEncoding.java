package io.quorate.cli.data;

import io.quorate.client.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;

/** The encodings used to represent keys and values as text. */
enum ByteEncoding {
  TEXT {
    @Override
    Bytes decode(String text) {
      return Bytes.utf8(text);
    }

    @Override
    String encode(Bytes bytes) {
      return bytes.utf8();
    }
  },
  HEX {
    @Override
    Bytes decode(String text) {
      try {
        return Bytes.of(HexFormat.of().parseHex(text));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "'" + text + "' is not valid hexadecimal; use two digits per byte", e);
      }
    }

    @Override
    String encode(Bytes bytes) {
      return HexFormat.of().formatHex(bytes.toByteArray());
    }
  },
  BASE64 {
    @Override
    Bytes decode(String text) {
      try {
        return Bytes.of(Base64.getDecoder().decode(text));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("'" + text + "' is not valid base64", e);
      }
    }

    @Override
    String encode(Bytes bytes) {
      return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }
  };

  /**
   * Decodes text into bytes.
   *
   * @throws IllegalArgumentException if the text is not valid in this encoding
   */
  abstract Bytes decode(String text);

  abstract String encode(Bytes bytes);

  /** Decodes bytes as UTF-8. Returns empty if they are not valid UTF-8. */
  static Optional<String> decodeUtf8(Bytes bytes) {
    try {
      var decoder = StandardCharsets.UTF_8.newDecoder();
      return Optional.of(decoder.decode(ByteBuffer.wrap(bytes.toByteArray())).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }
}
