package io.quorate.server.backup.repository;

import com.google.common.base.Throwables;
import io.quorate.net.HttpProxy;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.DefaultRetryStrategy;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Configures the AWS SDK from the environment variables and profile settings that the AWS CLI uses.
 *
 * <p>The SDK alone ignores {@code AWS_DEFAULT_REGION} and {@code AWS_CA_BUNDLE}, and by default
 * sends checksums in HTTP trailers, which many S3-compatible servers reject.
 */
final class S3Clients {
  /** A check that runs before each attempt of a request, and cancels the request by throwing. */
  static final ExecutionAttribute<Runnable> BEFORE_ATTEMPT =
      new ExecutionAttribute<>("QuorateBeforeAttempt");

  private static final int ATTEMPTS = 6;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(5);

  private static final int SHORT_ATTEMPTS = 2;
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(5);

  private static @Nullable S3Client shared;
  private static @Nullable S3Client sharedWithShortTimeouts;

  private final Map<String, String> environment;
  private final Map<String, String> profile;

  /**
   * The value of an AWS setting, and the environment variable or profile property that supplied it.
   */
  private record Setting(String source, String value) {}

  S3Clients(Map<String, String> environment, Map<String, String> profile) {
    this.environment = environment;
    this.profile = profile;
  }

  /**
   * Returns the client for this process's environment. It is thread-safe and is never closed.
   *
   * @throws IllegalArgumentException if the endpoint, the proxy or the CA bundle is invalid
   */
  static synchronized S3Client shared() {
    if (shared == null) {
      shared = fromEnvironment(READ_TIMEOUT, ATTEMPTS);
    }
    return shared;
  }

  /** Returns a client like {@link #shared} that gives up on a request within seconds. */
  static synchronized S3Client sharedWithShortTimeouts() {
    if (sharedWithShortTimeouts == null) {
      sharedWithShortTimeouts = fromEnvironment(SHORT_TIMEOUT, SHORT_ATTEMPTS);
    }
    return sharedWithShortTimeouts;
  }

  private static S3Client fromEnvironment(Duration readTimeout, int attempts) {
    Map<String, String> profile =
        ProfileFile.defaultProfileFile()
            .profile(System.getenv().getOrDefault("AWS_PROFILE", "default"))
            .map(found -> found.properties())
            .orElse(Map.of());
    return new S3Clients(System.getenv(), profile)
        .create(DefaultCredentialsProvider.builder().build(), readTimeout, attempts);
  }

  /**
   * Creates an S3 client.
   *
   * @param readTimeout how long a response may stall before the request is retried
   */
  S3Client create(AwsCredentialsProvider credentials, Duration readTimeout) {
    return create(credentials, readTimeout, ATTEMPTS);
  }

  private S3Client create(AwsCredentialsProvider credentials, Duration readTimeout, int attempts) {
    var http =
        Apache5HttpClient.builder()
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(readTimeout)
            .expectContinueEnabled(false)
            .useIdleConnectionReaper(false);
    setting("ca_bundle", "AWS_CA_BUNDLE")
        .map(S3Clients::trustManagers)
        .ifPresent(trusted -> http.tlsTrustManagersProvider(() -> trusted));
    Region region =
        setting("region", "AWS_REGION", "AWS_DEFAULT_REGION")
            .map(name -> Region.of(name.value()))
            .orElse(Region.US_EAST_1);
    Optional<Setting> endpoint = setting("endpoint_url", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
    URI url =
        endpoint
            .map(S3Clients::uri)
            .orElseGet(
                () -> URI.create("https://" + S3Client.serviceMetadata().endpointFor(region)));
    S3ClientBuilder client =
        S3Client.builder()
            .region(region)
            .credentialsProvider(credentials)
            .httpClientBuilder(http.proxyConfiguration(proxyFor(url)))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
            .overrideConfiguration(all ->
                all.retryStrategy(retries(attempts)).addExecutionInterceptor(new BeforeAttempt()));
    if (endpoint.isPresent()) {
      return client.endpointOverride(url).forcePathStyle(true).build();
    }
    if (environment.containsKey("AWS_ENDPOINT_URL")
        || environment.containsKey("AWS_ENDPOINT_URL_S3")) {
      // The endpoint environment variable is set but empty. The SDK would try to use it as a URL,
      // so set the default endpoint explicitly.
      return client.endpointOverride(url).build();
    }
    return client.crossRegionAccessEnabled(true).build();
  }

  /** The SDK alone would ignore {@code HTTPS_PROXY}, and use {@code HTTP_PROXY} for all URLs. */
  private ProxyConfiguration proxyFor(URI endpoint) {
    var settings = ProxyConfiguration.builder().useEnvironmentVariableValues(false);
    HttpProxy proxy = HttpProxy.of(endpoint, environment).orElse(null);
    if (proxy != null) {
      settings.endpoint(URI.create("http://" + proxy));
      if (!proxy.credentials().isEmpty()) {
        String[] login = proxy.credentials().split(":", 2);
        settings.username(login[0]).password(login.length > 1 ? login[1] : "");
        settings.preemptiveBasicAuthenticationEnabled(true);
      }
    }
    return settings.build();
  }

  /**
   * Returns the value of the first environment variable that is not blank, falling back to the
   * property in the AWS profile.
   */
  private Optional<Setting> setting(String property, String... variables) {
    return Stream.concat(
            Stream.of(variables)
                .map(name -> new Setting(name, environment.getOrDefault(name, "").strip())),
            Stream.of(
                new Setting(property + " in the AWS profile", profile.getOrDefault(property, ""))))
        .filter(setting -> !setting.value().isEmpty())
        .findFirst();
  }

  private static URI uri(Setting endpoint) {
    String invalid =
        "%s must be a URL that begins with http:// or https://, but is \"%s\""
            .formatted(endpoint.source(), endpoint.value().replaceFirst(".*@", "(hidden)@"));
    try {
      var uri = new URI(endpoint.value());
      if (!endpoint.value().matches("https?://.+") || uri.getHost() == null) {
        throw new IllegalArgumentException(invalid);
      }
      return uri;
    } catch (URISyntaxException e) {
      // The cause is omitted, because its message repeats the URL with any credentials.
      throw new IllegalArgumentException(invalid);
    }
  }

  private static TrustManager[] trustManagers(Setting bundle) {
    try (InputStream pem = Files.newInputStream(Path.of(bundle.value()))) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      for (Certificate ca : CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        trusted.setCertificateEntry("ca-" + trusted.size(), ca);
      }
      if (trusted.size() == 0) {
        throw new CertificateException("the file is empty");
      }
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(trusted);
      return factory.getTrustManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException(
          "%s must name a readable file of PEM certificates, but %s is not one"
              .formatted(bundle.source(), bundle.value()),
          e);
    }
  }

  /**
   * Returns a strategy whose six attempts take 6 to 12 seconds, because the SDK's default gives up
   * within a second.
   */
  private static RetryStrategy retries(int attempts) {
    BackoffStrategy backoff =
        BackoffStrategy.exponentialDelayHalfJitter(Duration.ofMillis(400), Duration.ofSeconds(10));
    return DefaultRetryStrategy.standardStrategyBuilder()
        .useClientDefaults(false)
        .maxAttempts(attempts)
        .backoffStrategy(backoff)
        .circuitBreakerEnabled(false)
        .retryOnException(S3Clients::isTransient)
        .build();
  }

  private static boolean isTransient(Throwable failure) {
    if (failure instanceof AwsServiceException response) {
      return response.statusCode() >= 500
          || response.isThrottlingException()
          || response.isClockSkewException()
          || (response.awsErrorDetails() != null
              && "RequestTimeout".equals(response.awsErrorDetails().errorCode()));
    }
    return !(failure instanceof NonRetryableException)
        && !isRejectedCertificate(failure)
        && Throwables.getCausalChain(failure).stream()
            .anyMatch(cause ->
                cause instanceof IOException
                    || cause instanceof RetryableException
                    || cause instanceof ApiCallAttemptTimeoutException);
  }

  /** Returns whether a request failed because the server's certificate was not accepted. */
  static boolean isRejectedCertificate(Throwable failure) {
    return Throwables.getCausalChain(failure).stream()
        .anyMatch(cause ->
            cause instanceof CertificateException || cause instanceof SSLPeerUnverifiedException);
  }

  private static final class BeforeAttempt implements ExecutionInterceptor {
    @Override
    public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes all) {
      all.getOptionalAttribute(BEFORE_ATTEMPT).ifPresent(Runnable::run);
    }
  }
}
