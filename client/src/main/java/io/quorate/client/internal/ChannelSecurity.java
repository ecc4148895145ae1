package io.quorate.client.internal;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.client.TlsOptions;
import io.quorate.net.HostResolver;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.tls.BearerToken;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Applies a client's TLS options and bearer token to its channels. Thread-safe. */
public final class ChannelSecurity {
  static final ChannelSecurity PLAINTEXT = new ChannelSecurity(null, null);

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  /** The text in the GOAWAY frame with which a node refuses a plaintext connection. */
  private static final String TLS_REQUIRED = "this port requires TLS";

  private final @Nullable ClientTls tls;
  private final @Nullable ReloadingValue<BearerToken> token;

  private ChannelSecurity(@Nullable ClientTls tls, @Nullable ReloadingValue<BearerToken> token) {
    this.tls = tls;
    this.token = token;
  }

  /**
   * Reads the files and loads the TLS libraries, so that neither counts toward a connect timeout.
   *
   * @throws IllegalArgumentException if a file is invalid, or there is a token but no TLS
   */
  public static ChannelSecurity load(
      @Nullable TlsOptions tls, @Nullable BearerToken token, @Nullable Path tokenFile) {
    if (tls == null) {
      if (token != null || tokenFile != null) {
        throw new IllegalArgumentException(
            "a token is never sent without TLS; set the cacert or tls option");
      }
      return PLAINTEXT;
    }
    ReloadingValue<BearerToken> source = null;
    if (tokenFile != null) {
      source = new ReloadingValue<>(List.of(tokenFile), () -> BearerToken.read(tokenFile));
    } else if (token != null) {
      source = new ReloadingValue<>(List.of(), () -> token);
    }
    return new ChannelSecurity(new ClientTls(tls), source);
  }

  boolean usesTls() {
    return tls != null;
  }

  /** Adds a likely cause to the error of a node that may not have received the certificate. */
  @Nullable Error withHint(@Nullable Error error) {
    if (error == null
        || error.getCode() != ErrorCode.UNAUTHENTICATED
        || token != null
        || tls == null
        || !tls.mayOmitCertificate()) {
      return error;
    }
    return error.toBuilder()
        .setMessage(
            error.getMessage()
                + ". A node accepts a client certificate with an Ed25519, P-521 or RSA-PSS key only"
                + " if its own certificate or CA has such a key; otherwise use RSA, P-256 or P-384")
        .build();
  }

  /** Reloads the files that have changed. Blocks, so it must not run on the event loop. */
  void refresh() {
    if (tls != null) {
      tls.refresh();
    }
    if (token != null) {
      token.refresh();
    }
  }

  /**
   * Returns an UNAUTHENTICATED error if a connection attempt failed because one side rejected the
   * other's TLS configuration. Returns null for any other failure.
   */
  public @Nullable Error handshakeError(Status status) {
    var problem = tls == null ? explainPlaintext(status) : tls.explain(status.getCause());
    return problem == null
        ? null
        : Error.newBuilder()
            .setCode(ErrorCode.UNAUTHENTICATED)
            .setOutcome(Outcome.NOT_APPLIED)
            .setMessage(problem)
            .build();
  }

  private static @Nullable String explainPlaintext(Status status) {
    return String.valueOf(status.getDescription()).contains(TLS_REQUIRED)
        ? "the node requires TLS; set the cacert option to the certificate of the cluster's CA"
        : null;
  }

  /** Returns a builder for a channel to {@code host:port}, with the TLS options and the token. */
  public NettyChannelBuilder channelTo(String address, HostResolver resolver) {
    // Escape the brackets of an IPv6 address, because they are not valid in a URI path.
    var path = address.replace("[", "%5B").replace("]", "%5D");
    var channel = resolver.configure(NettyChannelBuilder.forTarget("dns:///" + path));
    if (tls == null) {
      return channel.usePlaintext();
    }
    channel.useTransportSecurity().sslContext(tls.context());
    return token == null ? channel : channel.intercept(new TokenInterceptor(token));
  }

  private record TokenInterceptor(ReloadingValue<BearerToken> token) implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          headers.put(AUTHORIZATION, "Bearer " + token.get().secretText());
          super.start(listener, headers);
        }
      };
    }
  }
}
