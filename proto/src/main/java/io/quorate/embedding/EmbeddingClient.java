package io.quorate.embedding;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.net.HttpProxy;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import javax.net.ssl.SSLHandshakeException;

/** Calls an OpenAI-compatible embeddings API. Thread-safe. */
public final class EmbeddingClient {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The maximum number of texts per request. This is the default limit of Hugging Face's Text
   * Embeddings Inference server, the lowest among common embedding servers.
   */
  private static final int BATCH_SIZE = 32;

  /** The limit on a response's size for each text: 4,096 numbers of 40 characters. */
  private static final int RESPONSE_BYTES_PER_TEXT = 4096 * 40;

  private static final int MAX_RETRIES = 5;
  private static final long FIRST_BACKOFF_MS = 500;
  private static final long MAX_RETRY_AFTER_MS = 60_000;
  private static final Set<Integer> TRANSIENT = Set.of(429, 502, 503, 504);

  /**
   * The HTTP status codes with which embedding servers reject input that is too long; llama.cpp
   * uses 500.
   */
  private static final Set<Integer> INPUT_REJECTED = Set.of(400, 413, 422, 500);

  private final HttpClient http;
  private final URI endpoint;
  private final String model;
  private final Map<String, String> headers;
  private final boolean quotesResponses;

  /**
   * Creates a client for one model.
   *
   * @param http a client from {@link #newHttpClient}
   * @param endpoint the full URL, or a base URL that ends in {@code /v1}
   * @param quotesResponses whether error messages may quote the URL and the service's response,
   *     which can contain credentials
   */
  public EmbeddingClient(
      HttpClient http,
      URI endpoint,
      String model,
      Map<String, String> headers,
      boolean quotesResponses) {
    this.http = http;
    this.endpoint =
        URI.create(endpoint.toString().replaceFirst("^([^?]*[^/]/v1)/?(?=\\?|$)", "$1/embeddings"));
    this.model = model;
    this.headers = Map.copyOf(headers);
    this.quotesResponses = quotesResponses;
  }

  /** Returns an HTTP client that suits embedding services and does not follow redirects. */
  public static HttpClient newHttpClient() {
    // Use HTTP/1.1. By default the JDK client requests an upgrade to cleartext HTTP/2, which makes
    // some servers (uvicorn with httptools) drop the request body.
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .followRedirects(HttpClient.Redirect.NEVER)
        .connectTimeout(CONNECT_TIMEOUT)
        .proxy(HttpProxy.SELECTOR)
        .build();
  }

  /**
   * Returns one non-empty vector for each text, in the same order.
   *
   * @param timeout the time limit for all requests and retries together
   * @throws IOException if the service fails, is too slow, or returns an invalid response
   */
  public List<float[]> embed(List<String> texts, Duration timeout)
      throws IOException, InterruptedException {
    return embed(texts, timeout, length -> {});
  }

  /**
   * Acts like {@link #embed(List, Duration)}, and lets the caller account for memory.
   *
   * @param onParsing receives the length of each response before it is parsed, and 0 afterward
   */
  public List<float[]> embed(List<String> texts, Duration timeout, IntConsumer onParsing)
      throws IOException, InterruptedException {
    var deadline = System.nanoTime() + timeout.toNanos();
    var vectors = new ArrayList<float[]>(texts.size());
    for (var from = 0; from < texts.size(); from += BATCH_SIZE) {
      embed(
          texts.subList(from, Math.min(texts.size(), from + BATCH_SIZE)),
          vectors,
          deadline,
          onParsing);
    }
    return List.copyOf(vectors);
  }

  /**
   * Embeds a batch of texts and appends the results to {@code vectors}. If the server rejects the
   * input, the batch is split in half and retried.
   */
  private void embed(
      List<String> batch, List<float[]> vectors, long deadline, IntConsumer onParsing)
      throws IOException, InterruptedException {
    var response = sendWithRetries(batch, deadline);
    var status = response.statusCode();
    if (status == 200) {
      onParsing.accept(response.body().length());
      vectors.addAll(parse(response.body(), batch.size()));
      onParsing.accept(0);
    } else if (!INPUT_REJECTED.contains(status)) {
      throw failure("returned status " + status + quote(response.body()));
    } else if (batch.size() > 1) {
      embed(batch.subList(0, batch.size() / 2), vectors, deadline, onParsing);
      embed(batch.subList(batch.size() / 2, batch.size()), vectors, deadline, onParsing);
    } else {
      throw failure(
          "returned status %d for the text at index %d (%d characters)%s"
              .formatted(status, vectors.size(), batch.get(0).length(), quote(response.body())));
    }
  }

  private HttpRequest request(List<String> texts) {
    var body = new JsonObject();
    body.addProperty("model", model);
    var input = new JsonArray();
    texts.forEach(input::add);
    body.add("input", input);
    var request =
        HttpRequest.newBuilder(endpoint)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body.toString()));
    HttpProxy.of(endpoint, System.getenv()).ifPresent(proxy -> proxy.authorize(request::setHeader));
    headers.forEach(request::setHeader);
    return request.build();
  }

  private HttpResponse<String> sendWithRetries(List<String> texts, long deadline)
      throws IOException, InterruptedException {
    var request = request(texts);
    for (var retries = 0; ; retries++) {
      HttpResponse<String> response;
      try {
        response = send(request, (texts.size() + 1) * RESPONSE_BYTES_PER_TEXT, deadline);
      } catch (IOException e) {
        if (retries == MAX_RETRIES || !isBrokenConnection(e)) {
          throw e;
        }
        continue;
      }
      long delayMs =
          response
              .headers()
              .firstValue("Retry-After")
              .filter(value -> value.matches("\\d{1,9}"))
              .map(seconds -> 1000 * Long.parseLong(seconds))
              .orElse(FIRST_BACKOFF_MS << retries);
      if (!TRANSIENT.contains(response.statusCode())
          || retries == MAX_RETRIES
          || delayMs > Math.min(MAX_RETRY_AFTER_MS, remainingMs(deadline))) {
        return response;
      }
      Thread.sleep(delayMs);
    }
  }

  /** A service may close an idle connection just as it is reused, and the JDK repeats no POST. */
  private static boolean isBrokenConnection(IOException failure) {
    var cause = failure.getCause();
    return cause instanceof IOException
        && !(cause instanceof ConnectException
            || cause instanceof HttpTimeoutException
            || cause instanceof SSLHandshakeException);
  }

  /** Sends one request. Unlike {@link HttpRequest#timeout}, the deadline also covers the body. */
  private HttpResponse<String> send(HttpRequest request, int maxBytes, long deadline)
      throws IOException, InterruptedException {
    var timeoutMs = Math.min(REQUEST_TIMEOUT.toMillis(), remainingMs(deadline));
    var result = new CompletableFuture<HttpResponse<String>>();
    var body = new ByteArrayOutputStream();
    HttpResponse.BodyHandler<String> limited =
        info ->
            HttpResponse.BodySubscribers.mapping(
                HttpResponse.BodySubscribers.ofByteArrayConsumer(chunk -> {
                  if (chunk.isPresent() && body.size() + chunk.get().length > maxBytes) {
                    result.completeExceptionally(new ResponseTooLargeException());
                  } else {
                    chunk.ifPresent(body::writeBytes);
                  }
                }),
                end -> body.toString(UTF_8));
    var exchange = http.sendAsync(request, limited);
    var unused =
        exchange.whenComplete((response, failure) -> {
          if (failure == null) {
            result.complete(response);
          } else {
            result.completeExceptionally(failure);
          }
        });
    try {
      return result.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw failure("did not respond within " + timeoutMs + " ms");
    } catch (ExecutionException e) {
      var cause = e.getCause();
      if (cause instanceof ResponseTooLargeException) {
        throw failure("returned a response of more than " + maxBytes + " bytes");
      }
      var failure =
          failure(
              cause instanceof ConnectException
                  ? "cannot be reached; check the URL and that the service is running"
                  : "did not respond: " + (quotesResponses ? cause : cause.getClass().getName()));
      throw (IOException) failure.initCause(cause);
    } finally {
      // This closes the connection if the exchange is still in progress.
      exchange.cancel(true);
    }
  }

  private static long remainingMs(long deadline) {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime()));
  }

  private List<float[]> parse(String body, int count) throws IOException {
    var vectors = new float[count][];
    try {
      for (var element : JsonParser.parseString(body).getAsJsonObject().getAsJsonArray("data")) {
        var item = element.getAsJsonObject();
        vectors[item.get("index").getAsInt()] = numbers(item.getAsJsonArray("embedding"));
      }
    } catch (RuntimeException e) {
      // Catch every runtime exception, because Gson throws a different type for each kind of
      // unexpected JSON structure.
      throw (IOException) failure("returned an invalid response" + quote(body)).initCause(e);
    }
    if (Arrays.stream(vectors).anyMatch(vector -> vector == null || vector.length == 0)) {
      throw failure("returned no vector for at least one of " + count + " texts");
    }
    return List.of(vectors);
  }

  private IOException failure(String problem) {
    var proxy = HttpProxy.of(endpoint, System.getenv());
    var route =
        proxy
            .map(it -> " (through the proxy" + (quotesResponses ? " " + it : "") + ") ")
            .orElse(" ");
    return new IOException(
        (quotesResponses ? "embedder " + endpoint : "the embedder") + route + problem);
  }

  private static float[] numbers(JsonArray array) {
    var numbers = new float[array.size()];
    var next = 0;
    for (JsonElement element : array) {
      numbers[next] = element.getAsFloat();
      if (!Float.isFinite(numbers[next++])) {
        throw new NumberFormatException("not a finite number");
      }
    }
    return numbers;
  }

  private String quote(String body) {
    if (!quotesResponses) {
      return "";
    }
    return ": " + (body.length() <= 200 ? body : body.substring(0, 200) + "…");
  }

  private static final class ResponseTooLargeException extends IOException {
    private static final long serialVersionUID = 1;
  }
}
