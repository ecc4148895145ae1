package io.quorate.client;

import io.quorate.client.internal.HashingEmbedder;
import io.quorate.client.internal.HttpEmbedder;
import java.net.URI;
import java.util.List;
import java.util.Map;

/**
 * Converts texts to vectors, so that similar texts have nearby vectors. Implementations must be
 * thread-safe.
 */
public interface Embedder {
  /**
   * Computes the vectors of several texts. This method may block indefinitely; the client's timeout
   * does not apply.
   *
   * @param texts the texts to embed
   * @return one vector for each text, in the same order and all of the same dimension
   */
  List<float[]> embed(List<String> texts);

  /**
   * Computes the vector of one text.
   *
   * @param text the text to embed
   */
  default float[] embed(String text) {
    return embed(List.of(text)).get(0);
  }

  /**
   * Returns a simple embedder that needs no model. It applies feature hashing to words and parts of
   * words, so it matches spelling rather than meaning: "connection" is close to "connections", but
   * "car" is not close to "vehicle". A given text always produces the same vector, on every
   * machine.
   *
   * @param dimension the vector dimension, 1 to 4,096; below 256, hash collisions degrade the
   *     results
   * @throws IllegalArgumentException if the dimension is out of range
   */
  static Embedder hashing(int dimension) {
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
   * @param model the name of the embedding model
   * @param headers the HTTP headers to send with every request, for example {@code Authorization}
   */
  static Embedder http(URI endpoint, String model, Map<String, String> headers) {
    return new HttpEmbedder(endpoint, model, headers);
  }
}
