package io.quorate.embedded;

/**
 * Creates embedded nodes, which run inside the application's JVM. Thread-safe.
 *
 * <pre>{@code
 * try (EmbeddedNode node = Quorate.embedded().start()) {
 *   node.client().kv().put("greeting", "hello");
 * }
 * }</pre>
 */
public final class Quorate {
  private Quorate() {}

  /**
   * Returns a builder for an embedded node. By default, the node forms a single-node cluster,
   * listens on free loopback ports, and keeps its data in a temporary directory.
   *
   * @return a new builder; call {@link EmbeddedNodeBuilder#start} to start the node
   */
  public static EmbeddedNodeBuilder embedded() {
    return new EmbeddedNodeBuilder();
  }
}
