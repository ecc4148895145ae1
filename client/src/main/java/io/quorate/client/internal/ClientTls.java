package io.quorate.client.internal;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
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
import java.util.Optional;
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
  private final ReloadingValue<Loaded> loaded;

  private record Loaded(SslContext context, @Nullable X509Certificate certificate) {}

  ClientTls(TlsOptions options) {
    var files =
        Stream.of(options.caFile(), options.certificateFile(), options.keyFile())
            .flatMap(Optional::stream)
            .toList();
    loaded = new ReloadingValue<>(files, () -> load(options));
  }

  SslContext context() {
    return loaded.get().context();
  }

  void refresh() {
    loaded.refresh();
  }

  private static Loaded load(TlsOptions options) {
    var ca = options.caFile().map(TrustAnchors::load);
    var pair =
        options
            .certificateFile()
            .map(file -> CertifiedKey.load(file, options.keyFile().orElseThrow()));
    var builder = SslContextBuilder.forClient().trustManager(NodeTrustManager.of(options, ca));
    pair.ifPresent(present -> builder.keyManager(present.keyManager()));
    options.keyManager().ifPresent(builder::keyManager);
    var useJdk =
        options.keyManager().isPresent()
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
