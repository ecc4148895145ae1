package io.quorate.client.internal;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.quorate.client.TlsOptions;
import io.quorate.tls.Certificates;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TlsConfigException;
import io.quorate.tls.TrustAnchors;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Builds the TLS context for a client's new connections. Each reload creates a new context, so no
 * TLS session is resumed with an old certificate. Thread-safe.
 *
 * <p>BoringSSL is preferred, because the JDK's ciphers are about 20 times slower without the C2
 * compiler. The JDK is used for the key types that BoringSSL cannot handle, and for an
 * application's key manager, whose keys may not be exportable.
 */
final class ClientTls {
  private static final String NO_TLS =
      "the node does not use TLS; remove the client's TLS options, or set tls.mode on the node";

  /** Matches a TLS alert in the messages of BoringSSL and of the JDK. */
  private static final Pattern ALERT =
      Pattern.compile("(?:_ALERT_|Received fatal alert: |TLSV1_(?=CERTIFICATE_))(\\w+)");

  private final ReloadingValue<Loaded> loaded;

  /** Whether a node had no algorithm in common with BoringSSL, for example for an Ed25519 key. */
  private volatile boolean nodeNeedsJdk;

  private record Loaded(SslContext context, @Nullable X509Certificate certificate) {}

  ClientTls(TlsOptions options) {
    var files =
        Stream.of(options.caFile(), options.certificateFile(), options.keyFile())
            .flatMap(Optional::stream)
            .toList();
    loaded = new ReloadingValue<>(files, () -> load(options, nodeNeedsJdk));
  }

  SslContext context() {
    return loaded.get().context();
  }

  void refresh() {
    loaded.refresh();
  }

  /**
   * Describes why a handshake failed and what to do. Returns null if neither side rejected the
   * other, for example because the connection broke.
   */
  @Nullable String explain(@Nullable Throwable failure) {
    String alert = null;
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      var message = String.valueOf(cause.getMessage());
      var matcher = ALERT.matcher(message);
      if (cause instanceof NodeTrustManager.Rejection) {
        return message;
      } else if (cause instanceof NotSslRecordException
          || message.contains("WRONG_VERSION_NUMBER")) {
        return NO_TLS;
      } else if (cause instanceof SSLException && matcher.find()) {
        alert = matcher.group(1).toLowerCase(Locale.ROOT);
      }
    }
    return alert == null ? null : explainAlert(alert);
  }

  /**
   * Returns whether a node that uses BoringSSL does not ask for the client certificate's key type.
   * The handshake then succeeds without the certificate.
   */
  boolean mayOmitCertificate() {
    var certificate = loaded.get().certificate();
    return certificate != null && Certificates.needJdkProvider(List.of(certificate));
  }

  private String explainAlert(String alert) {
    if (alert.equals("handshake_failure") && !nodeNeedsJdk) {
      nodeNeedsJdk = true;
      loaded.invalidate();
    }
    var certificate = loaded.get().certificate();
    if (alert.equals("handshake_failure") || alert.equals("protocol_version")) {
      return "the node has no protocol version or algorithm in common with this client (%s)"
          .formatted(alert);
    } else if (certificate == null && alert.equals("certificate_required")) {
      return "the node requires a client certificate; set the tls-cert and tls-key options";
    } else if (certificate == null) {
      return "the node ended the handshake (%s); its log has the reason".formatted(alert);
    }
    var expires = certificate.getNotAfter().toInstant();
    return "the node rejected the client certificate %s (%s); %s"
        .formatted(
            certificate.getSubjectX500Principal(),
            alert,
            Instant.now().isAfter(expires)
                ? "it expired at " + expires + ", so renew the file in the tls-cert option"
                : "set the tls-cert option to a certificate that allows clientAuth and comes from a"
                    + " CA in the node's tls.ca_path");
  }

  private static Loaded load(TlsOptions options, boolean nodeNeedsJdk) {
    var ca = options.caFile().map(TrustAnchors::load);
    var pair =
        options
            .certificateFile()
            .map(file -> CertifiedKey.load(file, options.keyFile().orElseThrow()));
    var builder = SslContextBuilder.forClient().trustManager(NodeTrustManager.of(options, ca));
    pair.ifPresent(present -> builder.keyManager(present.keyManager()));
    options.keyManager().ifPresent(builder::keyManager);
    var useJdk =
        nodeNeedsJdk
            || options.keyManager().isPresent()
            || ca.map(TrustAnchors::certificates).filter(Certificates::needJdkProvider).isPresent()
            || pair.map(CertifiedKey::chain).filter(Certificates::needJdkProvider).isPresent()
            || !OpenSsl.isAvailable();
    try {
      return new Loaded(
          GrpcSslContexts.configure(builder, useJdk ? SslProvider.JDK : SslProvider.OPENSSL)
              .protocols("TLSv1.3", "TLSv1.2")
              .build(),
          pair.map(CertifiedKey::certificate).orElse(null));
    } catch (SSLException e) {
      throw new TlsConfigException("cannot use " + options + ": " + e.getMessage(), e);
    }
  }
}
