package io.quorate.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A bearer token of the form {@code qt_ID_SECRET}. The secret has 256 random bits, so a single
 * SHA-256 hash protects the stored form. Immutable.
 */
public final class BearerToken {
  private static final Pattern FORMAT = Pattern.compile("qt_[0-9a-f]{16}_[A-Za-z0-9_-]{43}");
  private static final SecureRandom RANDOM = new SecureRandom();

  private final String text;

  private BearerToken(String text) {
    this.text = text;
  }

  /** Generates a random token. */
  public static BearerToken generate() {
    byte[] secret = new byte[32];
    RANDOM.nextBytes(secret);
    return new BearerToken(
        "qt_"
            + HexFormat.of().toHexDigits(RANDOM.nextLong())
            + "_"
            + Base64.getUrlEncoder().withoutPadding().encodeToString(secret));
  }

  /** Returns the token with this text, or empty if the text is not a token. */
  public static Optional<BearerToken> parse(String text) {
    return FORMAT.matcher(text).matches() ? Optional.of(new BearerToken(text)) : Optional.empty();
  }

  /**
   * Reads a token from a file, ignoring surrounding white space.
   *
   * @throws TlsConfigException if the file is unreadable or does not contain a token
   */
  public static BearerToken read(Path file) {
    return parse(Pem.read(file).strip())
        .orElseThrow(() ->
            new TlsConfigException(
                file
                    + " does not contain a token; create one with `quorate auth token"
                    + " create`"));
  }

  /** Returns the public part of the token, 16 hexadecimal digits. */
  public String id() {
    return text.substring(3, 19);
  }

  /** Returns the whole token, including its secret. */
  public String secretText() {
    return text;
  }

  /** Returns the SHA-256 hash of the whole token. */
  public byte[] hash() {
    try {
      return MessageDigest.getInstance("SHA-256").digest(text.getBytes(US_ASCII));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns a description without the secret. */
  @Override
  public String toString() {
    return "token " + id();
  }
}
