package io.quorate.client;

import io.quorate.client.internal.WrappedValue;

/**
 * Identifies the service that the cluster calls to compute a collection's vectors from text. The
 * service must implement OpenAI's embeddings API. Its API key belongs in each node's configuration.
 * Only a cluster administrator can set an embedder. Immutable.
 */
public final class EmbedderConfig extends WrappedValue {

  EmbedderConfig(io.quorate.proto.v1.EmbedderConfig.Builder message) {
    super(message.build());
  }

  io.quorate.proto.v1.EmbedderConfig message() {
    return (io.quorate.proto.v1.EmbedderConfig) content;
  }

  /**
   * Returns an embedder that reads the metadata field {@code text}.
   *
   * @param url the HTTP or HTTPS URL of the embeddings endpoint, without credentials
   * @param model the name of the model, or an empty string if the service needs none
   * @throws IllegalArgumentException if the URL is empty; the cluster checks its form
   */
  public static EmbedderConfig of(String url, String model) {
    return new EmbedderConfig(
        io.quorate.proto.v1.EmbedderConfig.newBuilder()
            .setUrl(requireNonEmpty("URL", url))
            .setModel(model)
            .setField("text"));
  }

  /**
   * Returns a copy that reads each document's text from another metadata field.
   *
   * @throws IllegalArgumentException if the field name is empty
   */
  public EmbedderConfig withField(String field) {
    return new EmbedderConfig(message().toBuilder().setField(requireNonEmpty("field", field)));
  }

  private static String requireNonEmpty(String name, String value) {
    if (value.isEmpty()) {
      throw new IllegalArgumentException("the " + name + " of an embedder must not be empty");
    }
    return value;
  }

  /** Returns the URL of the embeddings endpoint. */
  public String url() {
    return message().getUrl();
  }

  /** Returns the name of the model, which may be empty. */
  public String model() {
    return message().getModel();
  }

  /** Returns the metadata field that contains each document's text. */
  public String field() {
    return message().getField();
  }
}
