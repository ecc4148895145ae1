package io.quorate.client;

import io.opentelemetry.api.OpenTelemetry;
import io.quorate.client.internal.ChannelSecurity;
import io.quorate.client.internal.ClientImpl;
import io.quorate.client.internal.DurationText;
import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.Results;
import io.quorate.tls.BearerToken;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Configures and creates a {@link QuorateClient}. Only the endpoints are required. Not thread-safe.
 *
 * <pre>{@code
 * QuorateClient client =
 *     QuorateClient.builder()
 *         .endpoints("n1:7400", "n2:7400", "n3:7400")
 *         .timeout(Duration.ofSeconds(2))
 *         .build();
 * }</pre>
 */
public final class QuorateClientBuilder {

  private List<String> endpoints = List.of();
  private boolean discover = true;
  private Duration timeout = Duration.ofSeconds(5);
  private String clientName = "java-" + ProcessHandle.current().pid();
  private Consistency consistency = Consistency.LINEARIZABLE;
  private ReadPreference readPreference = ReadPreference.LOCAL;
  private WriteConcern writeConcern = WriteConcern.DEFAULT;
  private String region = "";
  private int maxInFlight = 10_000;
  private long maxInFlightBytes = 64L << 20;
  private @Nullable Executor callbackExecutor;
  private @Nullable HistoryRecording recording;
  private @Nullable TlsOptions tls;
  private @Nullable BearerToken token;
  private @Nullable Path tokenFile;
  private @Nullable OpenTelemetry openTelemetry;
  private @Nullable RequestListener requestListener;

  QuorateClientBuilder() {}

  /**
   * Sets the seed endpoints through which the client finds the cluster. One reachable endpoint is
   * enough. If the endpoints name only mirrors, the client reads from them by default, and still
   * sends writes to the leader. An address may start with {@code http://}, or with {@code
   * https://}, which turns TLS on.
   *
   * @param hostPorts the gRPC addresses of one or more nodes, each as {@code host:port}
   * @throws IllegalArgumentException if an address is malformed
   */
  public QuorateClientBuilder endpoints(String... hostPorts) {
    return endpoints(List.of(hostPorts));
  }

  /**
   * Sets the seed endpoints from a list. One reachable endpoint is enough.
   *
   * @param hostPorts the gRPC addresses of one or more nodes, each as {@code host:port}
   * @throws IllegalArgumentException if an address is malformed
   */
  public QuorateClientBuilder endpoints(List<String> hostPorts) {
    endpoints =
        hostPorts.stream().map(hostPort -> ConnectionString.endpoint(hostPort, false)).toList();
    return hostPorts.stream().anyMatch(hostPort -> hostPort.startsWith(ConnectionString.HTTPS))
        ? tls(tlsOrDefault())
        : this;
  }

  /**
   * Sets whether the client discovers and uses the other members of the cluster. The default is
   * true, which suits most applications. Turn discovery off in tools that inspect a single node, or
   * if the addresses that the nodes advertise are unreachable.
   *
   * @param enabled true to use all members, false to use only the configured endpoints
   */
  public QuorateClientBuilder discover(boolean enabled) {
    discover = enabled;
    return this;
  }

  /**
   * Sets the endpoints and options from a connection string, such as {@code
   * quorate://n1:7400,n2:7400/?consistency=linearizable&timeout=5s}.
   *
   * <p>The options are {@code timeout}, {@code client-name}, {@code consistency}, {@code
   * preference}, {@code concern}, {@code region}, {@code max-in-flight} and {@code
   * max-in-flight-bytes}. The {@code quorate://} prefix is optional, and the default port is 7400.
   *
   * <p>The options {@code cacert}, {@code tls-cert} and {@code tls-key} name the files of {@link
   * TlsOptions} and turn TLS on; {@code tls=true} turns it on with the JDK's default CAs. {@code
   * token-file} sets {@link #tokenFile}. A connection string never contains a secret.
   *
   * @throws IllegalArgumentException if the string is malformed or has an unknown option; the
   *     message suggests the closest valid option
   */
  public QuorateClientBuilder connectionString(String text) {
    var parsed = ConnectionString.parse(text);
    endpoints = parsed.endpoints();
    if (parsed.https()) {
      tls(tlsOrDefault());
    }
    var setters = new TreeMap<String, Consumer<String>>();
    setters.put("timeout", value -> timeout(DurationText.parse(value)));
    setters.put("client-name", this::clientName);
    setters.put("consistency", value -> consistency(Consistency.parse(value)));
    setters.put("preference", value -> readPreference(ReadPreference.parse(value)));
    setters.put("concern", value -> writeConcern(WriteConcern.parse(value)));
    setters.put("region", this::region);
    setters.put(
        "max-in-flight",
        value -> maxInFlight = checkMaxInFlight(parseLong("max-in-flight", value)));
    setters.put(
        "max-in-flight-bytes", value -> maxInFlightBytes(parseLong("max-in-flight-bytes", value)));
    setters.put("tls", value -> enableTls(value, parsed.options()));
    setters.put("cacert", value -> tls(tlsOrDefault().withCaFile(Path.of(value))));
    setters.put("tls-cert", value -> clientCertificate(parsed.options()));
    setters.put("tls-key", value -> clientCertificate(parsed.options()));
    setters.put("token-file", value -> tokenFile(Path.of(value)));
    Set<String> valid = setters.keySet();
    parsed
        .options()
        .forEach((name, value) -> {
          var setter = setters.get(name);
          if (setter == null) {
            throw UnknownNameErrors.exception("option", name, valid);
          }
          setter.accept(value);
        });
    return this;
  }

  private TlsOptions tlsOrDefault() {
    return tls == null ? TlsOptions.systemRoots() : tls;
  }

  private void enableTls(String value, Map<String, String> options) {
    if (value.equals("true")) {
      tls(tlsOrDefault());
    } else if (!value.equals("false")) {
      throw new IllegalArgumentException("tls must be true or false; found \"" + value + "\"");
    } else if (tls != null || options.containsKey("cacert") || options.containsKey("tls-cert")) {
      throw new IllegalArgumentException("tls=false conflicts with the other TLS options");
    }
  }

  private void clientCertificate(Map<String, String> options) {
    var certificate = options.get("tls-cert");
    var key = options.get("tls-key");
    if (certificate == null || key == null) {
      throw new IllegalArgumentException("tls-cert and tls-key must be specified together");
    }
    tls(tlsOrDefault().withClientCertificate(Path.of(certificate), Path.of(key)));
  }

  /**
   * Makes the client use TLS for all connections. By default, it uses plaintext. A client with TLS
   * never falls back to plaintext.
   *
   * @param options the trusted CAs, and the client certificate if any
   */
  public QuorateClientBuilder tls(TlsOptions options) {
    tls = Objects.requireNonNull(options);
    return this;
  }

  /**
   * Authenticates with a bearer token, which takes precedence over a client certificate. Requires
   * {@link #tls}, and replaces any {@link #tokenFile}. The token never appears in logs or errors.
   *
   * @param text a token from {@link Auth#createToken} or {@code quorate auth token create}
   * @throws IllegalArgumentException if the text is not a token
   */
  public QuorateClientBuilder token(String text) {
    token =
        BearerToken.parse(text.strip())
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "token must have the form qt_ID_SECRET; create one with `quorate auth token"
                        + " create`"));
    tokenFile = null;
    return this;
  }

  /**
   * Authenticates with the bearer token in a file. Requires {@link #tls}, and replaces any {@link
   * #token}.
   *
   * <p>The file is read again before each new connection, and when a node rejects the token. To
   * rotate the token without failed calls, replace the file before the old token expires or is
   * revoked. While the file is invalid, the previous token stays in use.
   *
   * @param file a file that contains only the token and optional white space
   */
  public QuorateClientBuilder tokenFile(Path file) {
    tokenFile = Objects.requireNonNull(file);
    token = null;
    return this;
  }

  /**
   * Sets the time limit for each call, including retries. The default is 5 seconds.
   *
   * @param duration the timeout, from 1 millisecond to 24 days
   * @throws IllegalArgumentException if the timeout is out of range
   */
  public QuorateClientBuilder timeout(Duration duration) {
    timeout = Ranges.timeout("timeout", duration);
    return this;
  }

  /**
   * Sets the name that identifies this client in {@code quorate top} and {@code quorate top
   * clients}. The default is {@code java-PID}, with the ID of this process.
   *
   * @param name at most 256 bytes in UTF-8
   * @throws IllegalArgumentException if the name is too long
   */
  public QuorateClientBuilder clientName(String name) {
    var bytes = name.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > 256) {
      throw new IllegalArgumentException(
          "client name must not exceed 256 bytes in UTF-8; found " + bytes);
    }
    clientName = name;
    return this;
  }

  /**
   * Sets the default consistency level of reads, which is initially {@link
   * Consistency#LINEARIZABLE}.
   */
  public QuorateClientBuilder consistency(Consistency level) {
    consistency = level;
    return this;
  }

  /** Sets the default read preference, which is initially {@link ReadPreference#LOCAL}. */
  public QuorateClientBuilder readPreference(ReadPreference newPreference) {
    readPreference = newPreference;
    return this;
  }

  /** Sets the default write concern, which is initially {@link WriteConcern#DEFAULT}. */
  public QuorateClientBuilder writeConcern(WriteConcern newConcern) {
    writeConcern = newConcern;
    return this;
  }

  /**
   * Sets the region in which this client runs. By default ({@link ReadPreference#LOCAL}), reads go
   * to the members and mirrors with the same {@code node.region}, and to other regions only if none
   * of them can serve the read. Reads from secondaries also prefer the region, while {@link
   * ReadPreference#NEAREST} uses measured round-trip times.
   *
   * @param name the region, such as {@code us-east-1}; empty for none, which is the default
   */
  public QuorateClientBuilder region(String name) {
    region = name;
    return this;
  }

  /**
   * Sets the maximum number of calls in flight. At the limit, blocking calls wait and asynchronous
   * calls fail with {@link OverloadedException}. The default is 10,000.
   *
   * @param calls the limit, 1 to 1,000,000
   * @throws IllegalArgumentException if the limit is out of range
   */
  public QuorateClientBuilder maxInFlight(int calls) {
    maxInFlight = checkMaxInFlight(calls);
    return this;
  }

  /**
   * Sets the maximum total size of the keys and values in flight. At the limit, blocking calls wait
   * and asynchronous calls fail with {@link OverloadedException}. The default is 64 MiB.
   *
   * @param bytes the limit in bytes, at least 4 MiB
   * @throws IllegalArgumentException if the limit is less than 4 MiB
   */
  public QuorateClientBuilder maxInFlightBytes(long bytes) {
    maxInFlightBytes = Ranges.atLeast("max-in-flight-bytes", bytes, 4L << 20);
    return this;
  }

  /**
   * Sets the executor on which the futures of asynchronous calls complete. By default, they
   * complete on a single client thread. An executor that runs its tasks directly runs them on the
   * I/O thread, which other clients in the process may share, so such callbacks must never block.
   *
   * @param executor the executor, which the client does not shut down
   */
  public QuorateClientBuilder callbackExecutor(Executor executor) {
    callbackExecutor = executor;
    return this;
  }

  /**
   * Traces reads and writes with OpenTelemetry. By default, the client records no spans and sends
   * no trace context, even if a global instance is registered.
   *
   * <p>Each request gets a client span, whose parent is the current span of the thread that made
   * the call. Retries are events of that span. Nodes with a {@code tracing.endpoint} add their own
   * spans to the trace. Spans never contain keys, values or tokens.
   *
   * <p>Spans end on the client's I/O thread, so span processors must not block. Use a {@code
   * BatchSpanProcessor}.
   *
   * @param instance the application's instance, which the client does not shut down
   */
  public QuorateClientBuilder openTelemetry(OpenTelemetry instance) {
    openTelemetry = Objects.requireNonNull(instance);
    return this;
  }

  /**
   * Sets the listener that is notified of every completed read and write, replacing any previous
   * listener.
   *
   * @param listener the listener, which must not block
   */
  public QuorateClientBuilder requestListener(RequestListener listener) {
    requestListener = Objects.requireNonNull(listener);
    return this;
  }

  /**
   * Records every operation on keys to a file. See {@link #recordHistory(HistoryRecording)} for
   * details.
   *
   * @param file the history file, which must not exist
   */
  public QuorateClientBuilder recordHistory(Path file) {
    return recordHistory(HistoryRecording.to(file));
  }

  /**
   * Records the client's operations on keys and their results, for {@code quorate drill check}.
   *
   * <p>The file has one JSON object per line. It covers blocking and asynchronous puts, gets,
   * multi-gets, deletes, range deletes and transactions, key by key. Scans, range reads, reads at a
   * past revision, leases and collections are not recorded. A key can be checked only if every
   * client that writes it records its history. Clients on the same machine may each record to their
   * own file, and these files are checked together.
   *
   * <p>Calls never block on file I/O. If writing the file cannot keep up with the calls, the client
   * stops recording the affected keys and marks them in the file. {@link QuorateClient#close}
   * writes the remaining lines.
   */
  public QuorateClientBuilder recordHistory(HistoryRecording options) {
    recording = options;
    return this;
  }

  /** {@return a snapshot of this builder's current settings} */
  public ClientSettings settings() {
    return new Results.ClientSettings(
        endpoints,
        discover,
        timeout,
        clientName,
        consistency,
        readPreference,
        writeConcern,
        region,
        maxInFlight,
        maxInFlightBytes);
  }

  /**
   * Creates the client, which connects on first use.
   *
   * @return the new client, which the caller must close
   * @throws IllegalArgumentException if no endpoint is set, a certificate, key or token file is
   *     invalid, or a token is set without TLS
   * @throws java.io.UncheckedIOException if the history file cannot be created
   */
  public QuorateClient build() {
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("no endpoints are set; specify at least one as HOST:PORT");
    }
    var security = ChannelSecurity.load(tls, token, tokenFile);
    return new ClientImpl(
        settings(), security, callbackExecutor, recording, openTelemetry, requestListener);
  }

  private static int checkMaxInFlight(long calls) {
    return (int) Ranges.between("max-in-flight", calls, 1, 1_000_000);
  }

  private static long parseLong(String option, String value) {
    try {
      return Long.parseLong(value);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          option + " must be an integer; found \"" + value + "\"", e);
    }
  }
}
