package io.quorate.server.request.embedding;

import com.google.common.base.Suppliers;
import com.google.common.collect.Comparators;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.embedding.EmbeddingClient;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.FairLimit;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.config.EmbedderSettings;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Calls the embedders of collections with this node's credentials and limits. Errors never quote an
 * embedder's response, because it may repeat the API key. Thread-safe.
 */
public final class Embedders implements AutoCloseable {
  private static final int RETRY_AFTER_MS = 100;

  /** The heap for each character of a response while it is being parsed. */
  private static final long JSON_CHARACTER_BYTES = 8;

  private final NodeConfig config;
  private final RequestMemoryLimiter limiter;

  /** The calls in progress by URL. Counting by URL isolates a slow embedder from others. */
  @GuardedBy("this")
  private final Map<String, FairLimit> calls = new HashMap<>();

  private volatile boolean used;

  /** Created on first use, because most nodes never need its threads and TLS context. */
  private final Supplier<HttpClient> http =
      Suppliers.memoize(() -> {
        used = true;
        return EmbeddingClient.newHttpClient();
      });

  public Embedders(NodeConfig config, RequestMemoryLimiter limiter) {
    this.config = config;
    this.limiter = limiter;
  }

  /**
   * Returns one vector of the collection's dimension for each text. Blocks.
   *
   * @throws RequestException with code {@code EMBEDDER_FAILED} or {@code OVERLOADED}
   */
  List<float[]> embed(
      Collection collection, List<String> texts, ClientKey client, Deadline deadline) {
    String url = collection.getEmbedder().getUrl();
    count(collection, client, 1);
    try (var memory = limiter.open(client)) {
      long vectorBytes = (long) texts.size() * collection.getDimension() * Float.BYTES;
      memory.grow(vectorBytes);
      // Leave a fifth of the time for the write or the search, or for reporting the failure.
      Duration timeout =
          Comparators.min(
              config.get(EmbedderSettings.TIMEOUT),
              deadline.remaining().multipliedBy(4).dividedBy(5));
      URI endpoint = endpoint(url);
      String model = collection.getEmbedder().getModel();
      List<float[]> vectors =
          new EmbeddingClient(http.get(), endpoint, model, headers(endpoint), false)
              .embed(
                  texts,
                  timeout,
                  length -> {
                    // Reserving this in advance would let a slow embedder hold the memory of
                    // others.
                    memory.resize(vectorBytes);
                    memory.grow(length * JSON_CHARACTER_BYTES);
                  });
      for (float[] vector : vectors) {
        if (vector.length != collection.getDimension()) {
          throw new IOException(
              "the embedder returned a vector of %d dimensions, but the collection requires %d"
                  .formatted(vector.length, collection.getDimension()));
        }
      }
      return vectors;
    } catch (IOException | IllegalArgumentException e) {
      throw RequestException.of(
          ErrorCode.EMBEDDER_FAILED,
          Outcome.NOT_APPLIED,
          "cannot embed text for collection \"%s\": %s"
              .formatted(collection.getName(), e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw RequestException.unavailable("the node is stopping");
    } finally {
      count(collection, client, -1);
    }
  }

  private synchronized void count(Collection collection, ClientKey client, int delta) {
    String url = collection.getEmbedder().getUrl();
    FairLimit limit =
        calls.computeIfAbsent(url, _ -> new FairLimit(config.get(EmbedderSettings.MAX_REQUESTS)));
    if (delta > 0 && !limit.hasRoom(client, delta)) {
      throw RequestException.overloaded(
          RETRY_AFTER_MS,
          "%d requests are already waiting for the embedder of collection \"%s\" (embedder.max_requests); retry later"
              .formatted(limit.used(), collection.getName()));
    }
    limit.add(client, delta);
    if (limit.used() == 0) {
      calls.remove(url);
    }
  }

  private static URI endpoint(String url) throws IOException {
    try {
      URI endpoint = URI.create(url);
      if (url.matches("(?i)https?://.+") && endpoint.getHost() != null) {
        return endpoint;
      }
    } catch (IllegalArgumentException _) {
      // Reported below.
    }
    throw new IOException("the embedder's URL is not a valid HTTP or HTTPS URL");
  }

  private Map<String, String> headers(URI endpoint) throws IOException {
    Path file = config.get(EmbedderSettings.KEY_FILE).orElse(null);
    if (file == null || !isBelow(endpoint, URI.create(config.get(EmbedderSettings.KEY_URL)))) {
      return Map.of();
    }
    String key;
    try {
      key = Files.readString(file).strip();
    } catch (IOException e) {
      throw new IOException(
          "this node cannot read embedder.key_file (" + e.getClass().getSimpleName() + ")", e);
    }
    // The HTTP client would reject other characters with a message that quotes the key.
    if (!key.matches("\\p{Graph}+")) {
      throw new IOException("embedder.key_file must contain one word of printable ASCII");
    }
    return Map.of("Authorization", "Bearer " + key);
  }

  /**
   * Returns whether the URL has the scheme, host and port of the prefix, and starts with its path
   * segments. A path that a server might resolve to another location never matches.
   */
  static boolean isBelow(URI url, URI prefix) {
    String path = url.getRawPath() + "/";
    return url.getScheme().equalsIgnoreCase(prefix.getScheme())
        && url.getHost().equalsIgnoreCase(prefix.getHost())
        && port(url) == port(prefix)
        && path.startsWith(prefix.getRawPath().replaceFirst("/?$", "/"))
        && !path.contains("..")
        && !path.contains("%");
  }

  private static int port(URI url) {
    if (url.getPort() >= 0) {
      return url.getPort();
    }
    return url.getScheme().equalsIgnoreCase("https") ? 443 : 80;
  }

  @Override
  public void close() {
    if (used) {
      http.get().shutdownNow();
    }
  }
}
