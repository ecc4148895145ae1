package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Provides access to one Quorate cluster.
 *
 * <p>The client connects on first use and keeps one connection to each node that it uses. It
 * follows leader changes, and discovers the other members from the configured endpoints. The client
 * is thread-safe; create one per application and close it on shutdown. Methods that contact the
 * cluster throw {@link QuorateException} if they fail or time out.
 *
 * <pre>{@code
 * try (QuorateClient client = QuorateClient.connect("quorate://n1:7400,n2:7400,n3:7400")) {
 *   client.kv().put("greeting", "hello");
 *   System.out.println(client.kv().get("greeting").valueString().orElseThrow());
 * }
 * }</pre>
 */
public interface QuorateClient extends AutoCloseable {

  /** {@return a new builder with the default settings} */
  static QuorateClientBuilder builder() {
    return new QuorateClientBuilder();
  }

  /**
   * Creates a client from a connection string. The client connects on first use.
   *
   * @param connectionString the endpoints and options, such as {@code localhost:7400} or {@code
   *     quorate://n1:7400,n2:7400/?timeout=5s}; see {@link QuorateClientBuilder#connectionString}
   * @return the new client, which the caller must close
   * @throws IllegalArgumentException if the connection string is invalid
   */
  static QuorateClient connect(String connectionString) {
    return builder().connectionString(connectionString).build();
  }

  /** {@return the key-value API, with this client's default settings} */
  Kv kv();

  /**
   * Returns the document API for a collection. This method does not contact the cluster, and the
   * collection need not exist yet.
   *
   * @param name the name or {@linkplain #setAlias alias} of the collection: 1 to 128 ASCII letters,
   *     digits, underscores, hyphens and periods
   * @return a view of the collection, with this client's default settings
   */
  DocumentCollection collection(String name);

  /**
   * Lists all collections.
   *
   * @return the collections, ordered by name
   */
  List<CollectionInfo> collections();

  /**
   * Creates an alias, or switches it to another collection in one atomic write. An alias can
   * replace its collection's name in every read and write of documents. It grants no access of its
   * own.
   *
   * @param alias a name that is valid for a collection, and that no collection has
   * @param collection the name of the collection, which cannot be another alias
   * @return the alias's previous collection, or an empty optional if the alias is new
   * @throws NotFoundException if the collection does not exist
   */
  Optional<String> setAlias(String alias, String collection);

  /**
   * Drops an alias, and keeps its collection.
   *
   * @return the collection to which the alias referred
   * @throws NotFoundException if the alias does not exist
   */
  String dropAlias(String alias);

  /** {@return the lease API, with this client's default settings} */
  Leases leases();

  /** {@return the API for distributed locks} */
  Locks locks();

  /** {@return the API for electing a leader among the instances of an application} */
  Elections elections();

  /** {@return the API for cluster status, membership and leadership} */
  Admin admin();

  /** {@return the API for replication status, promotion and rollbacks} */
  Replication replication();

  /**
   * Blocks until a leader is known and a linearizable read has succeeded.
   *
   * @param timeout the maximum time to wait, from 1 millisecond to 24 days
   * @throws QuorateException if the cluster is not ready within the timeout
   */
  void awaitReady(Duration timeout);

  /**
   * Determines the outcome of a write that failed with {@link Outcome#UNKNOWN}. The result is
   * final: a write that has not been applied yet is prevented from ever being applied.
   *
   * @param operation the ID of the write, from {@link QuorateException#operationId()}
   * @return the final outcome, with the write's result if it was applied
   * @throws SessionExpiredException if the write's session has expired, so the outcome can no
   *     longer be determined
   */
  OperationOutcome resolve(OperationId operation);

  /**
   * Determines the outcome of a write without blocking. This is the asynchronous form of {@link
   * #resolve}.
   */
  CompletableFuture<OperationOutcome> resolveAsync(OperationId operation);

  /**
   * Returns the cluster topology that this client last received. This method does not contact the
   * cluster.
   *
   * @return the topology, which has no leader and no nodes before the first contact
   */
  Topology topology();

  /** {@return whether {@link #close} has been called} */
  boolean isClosed();

  /**
   * Fails all pending calls, closes all connections, stops the client's threads, and finishes
   * writing the recorded history, if any. Calling this method again has no effect.
   */
  @Override
  void close();
}
