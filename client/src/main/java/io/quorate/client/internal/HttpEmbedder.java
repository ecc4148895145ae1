package io.quorate.client.internal;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.client.Embedder;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Calls an OpenAI-compatible embeddings API; see {@link Embedder#http}. Thread-safe. */
public final class HttpEmbedder implements Embedder {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The maximum number of texts per request. This is the default limit of Hugging Face's Text
   * Embeddings Inference server, the lowest among common embedding servers.
   */
  private static final int BATCH_SIZE = 32;

  private static final int MAX_RETRIES = 5;
  private static final long FIRST_BACKOFF_MS = 500;
  private static final long MAX_RETRY_AFTER_MS = 60_000;
  private static final Set<Integer> TRANSIENT = Set.of(429, 502, 503, 504);

  /**
   * The HTTP status codes with which embedding servers reject input that is too long; llama.cpp
   * uses 500.
   */
  private static final Set<Integer> INPUT_REJECTED = Set.of(400, 413, 422, 500);

  // Use HTTP/1.1. By default the JDK client requests an upgrade to cleartext HTTP/2, which makes
  // some servers (uvicorn with httptools) drop the request body.
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(CONNECT_TIMEOUT)
          .build();
  private final URI endpoint;
  private final String model;
  private final Map<String, String> headers;

  public HttpEmbedder(URI endpoint, String model, Map<String, String> headers) {
    this.endpoint =
        URI.create(endpoint.toString().replaceFirst("^([^?]*[^/]/v1)/?(?=\\?|$)", "$1/embeddings"));
    this.model = model;
    this.headers = Map.copyOf(headers);
  }

  @Override
  public List<float[]> embed(List<String> texts) {
    var vectors = new ArrayList<float[]>(texts.size());
    try {
      for (var from = 0; from < texts.size(); from += BATCH_SIZE) {
        embed(texts.subList(from, Math.min(texts.size(), from + BATCH_SIZE)), vectors);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(new InterruptedIOException("interrupted"));
    }
    return List.copyOf(vectors);
  }

  /**
   * Embeds a batch of texts and appends the results to {@code vectors}. If the server rejects the
   * input, the batch is split in half and retried.
   */
  private void embed(List<String> batch, List<float[]> vectors)
      throws IOException, InterruptedException {
    var response = sendWithRetries(request(batch));
    var status = response.statusCode();
    if (status == 200) {
      vectors.addAll(parse(response.body(), batch.size()));
    } else if (!INPUT_REJECTED.contains(status)) {
      throw failure("returned status %d: %s".formatted(status, shortened(response.body())));
    } else if (batch.size() > 1) {
      embed(batch.subList(0, batch.size() / 2), vectors);
      embed(batch.subList(batch.size() / 2, batch.size()), vectors);
    } else {
      throw failure(
          "returned status %d for the text at index %d (%d characters): %s"
              .formatted(
                  status, vectors.size(), batch.get(0).length(), shortened(response.body())));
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
            .timeout(REQUEST_TIMEOUT)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body.toString()));
    headers.forEach(request::setHeader);
    return request.build();
  }

  private HttpResponse<String> sendWithRetries(HttpRequest request)
      throws IOException, InterruptedException {
    for (var retries = 0; ; retries++) {
      HttpResponse<String> response;
      try {
        response = http.send(request, HttpResponse.BodyHandlers.ofString());
      } catch (IOException e) {
        throw new IOException("embedder " + endpoint + " did not respond: " + e, e);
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
          || delayMs > MAX_RETRY_AFTER_MS) {
        return response;
      }
      Thread.sleep(delayMs);
    }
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
      throw new IOException(
          "embedder " + endpoint + " returned an invalid response: " + shortened(body), e);
    }
    if (Arrays.stream(vectors).anyMatch(vector -> vector == null || vector.length == 0)) {
      throw failure("returned no vector for at least one of " + count + " texts");
    }
    return List.of(vectors);
  }

  private IOException failure(String problem) {
    return new IOException("embedder " + endpoint + " " + problem);
  }

  private static float[] numbers(JsonArray array) {
    var numbers = new float[array.size()];
    var next = 0;
    for (JsonElement element : array) {
      numbers[next++] = element.getAsFloat();
    }
    return numbers;
  }

  private static String shortened(String text) {
    return text.length() <= 200 ? text : text.substring(0, 200) + "…";
  }
}
