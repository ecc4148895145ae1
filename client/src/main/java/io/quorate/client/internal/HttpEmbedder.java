package io.quorate.client.internal;

import io.quorate.client.Embedder;
import io.quorate.embedding.EmbeddingClient;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Calls an OpenAI-compatible embeddings API; see {@link Embedder#http}. Thread-safe. */
public final class HttpEmbedder implements Embedder {
  /** Each request has its own timeout, so a call with many texts needs no overall limit. */
  private static final Duration NO_TIMEOUT = Duration.ofDays(365);

  private final EmbeddingClient client;

  public HttpEmbedder(URI endpoint, String model, Map<String, String> headers) {
    client = new EmbeddingClient(EmbeddingClient.newHttpClient(), endpoint, model, headers, true);
  }

  @Override
  public List<float[]> embed(List<String> texts) {
    try {
      return client.embed(texts, NO_TIMEOUT);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(new InterruptedIOException("interrupted"));
    }
  }
}
