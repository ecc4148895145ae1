package io.quorate.bench.measurement;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.harness.load.QuorateLoadTarget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/**
 * Opens Quorate clients that are configured like those of {@code quorate bench}.
 *
 * <p>{@code bench/compare} runs this class against the client library of another commit, whose
 * methods may have different names. It therefore sets options through the connection string, and
 * uses as little of the Java API as possible.
 */
public final class QuorateClients {
  private QuorateClients() {}

  /** Opens the clients for a benchmark case, given the gRPC addresses of all nodes. */
  public static ClientPool open(List<String> endpoints, BenchmarkCase row) {
    return open(endpoints, "", row);
  }

  /**
   * Opens the clients for a benchmark case with additional options.
   *
   * @param extraOptions connection string options, each preceded by an ampersand
   */
  public static ClientPool open(List<String> endpoints, String extraOptions, BenchmarkCase row) {
    var clients = new ArrayList<QuorateClient>();
    for (var i = 0; i < row.connections(1); i++) {
      clients.add(client(endpoints, extraOptions, row.work()));
    }
    var targets =
        clients.stream()
            .map(client -> client.kv().async())
            .map(kv -> new QuorateLoadTarget(kv, kv))
            .toList();
    return new ClientPool(targets, () -> close(clients));
  }

  private static QuorateClient client(
      List<String> endpoints, String extraOptions, OperationType work) {
    var options =
        switch (work) {
          case PUT, GET -> "";
          case GET_LEASE -> "&consistency=lease";
          case GET_FOLLOWER -> "&preference=secondary";
          case GET_EVENTUAL -> "&consistency=eventual&preference=secondary";
        };
    var url = "quorate://%s/?client-name=bench%s".formatted(String.join(",", endpoints), options);
    var builder = QuorateClient.builder().connectionString(url + extraOptions);
    runCallbacksInline(builder);
    return builder.build();
  }

  /**
   * Makes the client run callbacks on its I/O thread, so that requests issued from the callbacks
   * are batched together. The connection string has no such option, and the name of the builder
   * method differs between the commits being compared. The method is therefore found by reflection,
   * using its parameter type.
   */
  private static void runCallbacksInline(QuorateClientBuilder builder) {
    var setter =
        Arrays.stream(QuorateClientBuilder.class.getMethods())
            .filter(method -> List.of(method.getParameterTypes()).equals(List.of(Executor.class)))
            .findFirst()
            .orElseThrow();
    try {
      setter.invoke(builder, (Executor) Runnable::run);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot call " + setter, e);
    }
  }

  /** Closes the clients concurrently, because each one blocks briefly while it shuts down. */
  private static void close(List<QuorateClient> clients) {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var client : clients) threads.execute(client::close);
    }
  }
}
