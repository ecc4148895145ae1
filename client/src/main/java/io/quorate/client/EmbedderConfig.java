package io.quorate.client;

/**
 * Identifies the service that the cluster calls to compute a collection's vectors from text. The
 * service must implement OpenAI's embeddings API. Its API key belongs in each node's configuration.
 * Only a cluster administrator can set an embedder. Immutable.
 *
 * @param url the HTTP or HTTPS URL of the embeddings endpoint, without credentials
 * @param model the name of the model, or an empty string if the service needs none
 * @param field the metadata field that contains each document's text
 */
public record EmbedderConfig(String url, String model, String field) {
  /**
   * Validates the embedder. The cluster checks the form of the URL.
   *
   * @throws IllegalArgumentException if the URL or the field is empty
   */
  public EmbedderConfig {
    if (url.isEmpty() || field.isEmpty()) {
      throw new IllegalArgumentException("the URL and the field of an embedder must not be empty");
    }
  }

  /**
   * Returns an embedder that reads the metadata field {@code text}.
   *
   * @param url the HTTP or HTTPS URL of the embeddings endpoint, without credentials
   * @param model the name of the model, or an empty string if the service needs none
   */
  public static EmbedderConfig of(String url, String model) {
    return new EmbedderConfig(url, model, "text");
  }
}
