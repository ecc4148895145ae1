package io.quorate.server.security;

import com.google.common.base.Throwables;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Translates the handshake errors of BoringSSL and the JDK into messages for the operator. */
final class TlsFailures {
  private TlsFailures() {}

  /** Returns why a TLS connection failed, or empty if the failure is unrelated to TLS. */
  static Optional<String> explain(@Nullable Throwable failure) {
    List<Throwable> causes = failure == null ? List.of() : Throwables.getCausalChain(failure);
    return causes.stream()
        .filter(ExplainingTrustManager.RejectedException.class::isInstance)
        .findFirst()
        .map(Throwable::getMessage)
        .or(() ->
            causes.stream()
                .filter(SSLException.class::isInstance)
                .findFirst()
                .map(cause -> explain(String.valueOf(cause.getMessage()))));
  }

  private static String explain(String message) {
    String text = message.toLowerCase(Locale.ROOT).replace('_', ' ');
    // The first of these messages is never quoted, because it contains the received bytes.
    if (text.contains("not an ssl/tls record") || text.contains("wrong version number")) {
      return "it does not use TLS; check that its tls.mode is not disabled";
    }
    if (text.contains("did not return a certificate")
        || text.contains("empty client certificate")) {
      return "it presented no certificate, but this port requires one";
    }
    if (text.contains("alert")) {
      return "it rejected the TLS handshake ("
          + message
          + "); check that it trusts this node's CA, and that this node's certificate is valid";
    }
    return "the TLS handshake failed: " + message;
  }
}
