package io.quorate.client;

import io.quorate.client.internal.HashingEmbedder;
import io.quorate.client.internal.HttpEmbedder;
import java.net.URI;
import java.util.List;
import java.util.Map;

/** Turns texts into vectors, which are near each other when the texts are alike. Any thread. */
public interface Embedder {
  /** One for each text, in their order, all with as many numbers; may take as long as it must. */
  List<float[]> embed(List<String> texts);

  default float[] embed(String text) {
    return embed(List.of(text)).get(0);
  }

  /**
   * A modest one that needs no model: it compares how texts are spelt, word by word and by parts of
   * words. So it finds "connections" for "connection", not "car" for "vehicle". The same text gives
   * the same vector everywhere and always.
   *
   * @param dimension of the vectors; with fewer than 256 words get in each other's way
   */
  static Embedder spelling(int dimension) {
    return new HashingEmbedder(dimension);
  }

  /**
   * Returns an embedder that calls an OpenAI-compatible embeddings API over HTTP/1.1.
   *
   * <p>It sends at most 32 texts per request. It retries the statuses 429, 502, 503 and 504 five
   * times, with exponential backoff or as {@code Retry-After} asks (up to 60 seconds). If the
   * server rejects a batch, the batch is split until it is accepted or the offending text is found.
   * Texts are never truncated. Failures are thrown as {@link java.io.UncheckedIOException}.
   *
   * @param endpoint the full URL, such as {@code http://localhost:11434/v1/embeddings}, or a base
   *     URL that ends in {@code /v1}
   * @param headers sent with every request, for example {@code Authorization}
   */
  static Embedder http(URI endpoint, String model, Map<String, String> headers) {
    return new HttpEmbedder(endpoint, model, headers);
  }
}
