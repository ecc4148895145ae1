package io.quorate.cli.debug;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.google.common.base.Throwables;
import io.quorate.cli.ConnectionSecurity;
import io.quorate.client.TlsOptions;
import io.quorate.json.Json;
import io.quorate.tls.BearerToken;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * Calls the HTTP ports of nodes with the credentials of the command. It does not follow redirects.
 * Thread-safe.
 */
final class DebugHttpClient implements AutoCloseable {
  private final HttpClient http;
  private final String scheme;
  private final Optional<BearerToken> token;
  private final Duration timeout;

  /**
   * Loads the certificates and the token.
   *
   * @param timeout the time limit of each request, including its response body
   */
  DebugHttpClient(ConnectionSecurity security, Duration timeout) throws GeneralSecurityException {
    var builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY);
    if (security.tls().isPresent()) builder.sslContext(sslContext(security.tls().get()));
    this.scheme = security.tls().isPresent() ? "https" : "http";
    this.token = security.tokenFile().map(BearerToken::read);
    this.timeout = timeout;
    this.http = builder.build();
  }

  private static SSLContext sslContext(TlsOptions options) throws GeneralSecurityException {
    var trusted = options.caFile().map(TrustAnchors::load).orElseGet(TrustAnchors::system);
    var identity =
        options
            .certificateFile()
            .map(file -> CertifiedKey.load(file, options.keyFile().orElseThrow()));
    var context = SSLContext.getInstance("TLS");
    context.init(
        identity.stream().map(CertifiedKey::keyManager).toArray(KeyManager[]::new),
        new TrustManager[] {trusted.trustManager()},
        null);
    return context;
  }

  /**
   * Returns the body of a successful response.
   *
   * @param address the node's HTTP address, as {@code host:port}
   * @throws IOException if the request fails; the message is meant for the user
   */
  String get(String address, String path) throws IOException, InterruptedException {
    return send(address, path, HttpRequest.newBuilder());
  }

  /** Works like {@link #get}, but sends a JSON body with the method PUT. */
  String put(String address, String path, Object body) throws IOException, InterruptedException {
    var json = HttpRequest.BodyPublishers.ofString(Json.text(body));
    return send(
        address,
        path,
        HttpRequest.newBuilder().header("Content-Type", "application/json").PUT(json));
  }

  private String send(String address, String path, HttpRequest.Builder request)
      throws IOException, InterruptedException {
    request.uri(URI.create(scheme + "://" + address + path));
    token.ifPresent(it -> request.header("Authorization", "Bearer " + it.secretText()));
    HttpResponse<String> response;
    try {
      response =
          http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
              .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException(address + " did not respond within " + timeout.toMillis() + " ms", e);
    } catch (ExecutionException e) {
      throw new IOException(
          e.getCause() instanceof ConnectException
              ? "cannot connect to " + address
              : "the request to " + address + " failed: " + Throwables.getRootCause(e).getMessage(),
          e);
    }
    if (response.statusCode() != 200) {
      throw new IOException(
          address + " returned status " + response.statusCode() + explanation(response.body()));
    }
    return response.body();
  }

  private static String explanation(String body) {
    try {
      return Json.parse(body) instanceof Map<?, ?> fields
              && fields.get("error") instanceof String message
          ? ": " + message
          : "";
    } catch (JsonProcessingException e) {
      return "";
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
