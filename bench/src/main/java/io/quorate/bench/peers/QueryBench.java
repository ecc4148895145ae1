package io.quorate.bench.peers;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Lists;
import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.bench.measurement.WarmUp;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Document;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import io.quorate.harness.os.PortAllocator;
import io.quorate.json.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Measures the mean latency of indexed queries from one caller to one server of each store. */
public final class QueryBench {
  private static final int RANGE = 100;
  private static final int ROUND_SECONDS = 3;
  private static final String TEXT = "x".repeat(100);

  private enum Query {
    LATEST_TEN,
    CLOSED_RANGE
  }

  private interface Store {
    /** Returns the decoded documents. A range starts at the timestamp {@code from}. */
    List<Map<?, ?>> run(Query query, int from) throws Exception;
  }

  private final Path directory = Path.of(QuorateCli.property("directory"));
  private final Random random = new Random(1);
  private final Json.Fields versions = Json.fields();
  private int documents = 1_000_000;
  private int rounds = 5;
  private int warmUpSeconds = WarmUp.DEFAULT_SECONDS;
  private @Nullable Path json;

  private QueryBench(String[] arguments) {
    for (var i = 0; i < arguments.length; i += 2) {
      var name = arguments[i];
      var value = i + 1 < arguments.length ? arguments[i + 1] : "";
      switch (name) {
        case "--documents" -> documents = BenchArguments.number(name, value, 1_000, 10_000_000);
        case "--rounds" -> rounds = BenchArguments.rounds(value);
        case "--warm-up" -> warmUpSeconds = BenchArguments.warmUp(value);
        case "--json" -> json = BenchArguments.json(value);
        default -> throw new IllegalArgumentException("unknown option: " + name);
      }
    }
  }

  /** Runs the benchmark. The script {@code bench/queries} stops the Quorate nodes afterward. */
  public static void main(String[] arguments) {
    var bench = BenchArguments.orExit("bench/queries", () -> new QueryBench(arguments));
    try (var servers = new ServerProcesses()) {
      bench.run(servers, "bench/queries " + String.join(" ", arguments));
    } catch (Exception | AssertionError e) {
      ProgressLog.line("the benchmark failed: %s; the logs are in %s", e, bench.directory);
      System.exit(3);
    }
    System.exit(0);
  }

  private void run(ServerProcesses servers, String command) throws Exception {
    var results = ResultFile.header(command, MachineInfo.of(directory)).add("documents", documents);
    var stores = new LinkedHashMap<String, Store>();
    stores.put("quorate", quorate("head"));
    stores.put("postgresql", postgresql(servers));
    var commit = QuorateCli.property("commit");
    if (!commit.isEmpty()) stores.put(commit, quorate("commit"));
    var warmUps = new ArrayList<Json.Fields>();
    for (var store : stores.entrySet()) {
      var warmUp =
          new WarmUp(
              store.getKey().equals("postgresql") ? Math.min(20, warmUpSeconds) : warmUpSeconds);
      while (!warmUp.isDone()) {
        warmUp.add(1e6 / micros(store.getValue(), WarmUp.INTERVAL_SECONDS, Query.values()));
      }
      ProgressLog.line("%s: warm-up, queries per second: %s", store.getKey(), warmUp);
      warmUps.add(Json.fields().add("store", store.getKey()).addAll(warmUp.json()));
    }
    results.add("versions", versions).add("warm_ups", warmUps);
    var rows = new ArrayList<Json.Fields>();
    for (var query : Query.values()) {
      var samples = new LinkedHashMap<String, List<Double>>();
      for (var round = 0; round < rounds; round++) {
        for (var store : stores.entrySet()) {
          samples
              .computeIfAbsent(store.getKey(), _ -> new ArrayList<>())
              .add(micros(store.getValue(), ROUND_SECONDS, query));
        }
      }
      samples.forEach((store, micros) -> {
        var text = MedianAndRange.of(micros, Double::doubleValue).text();
        System.out.printf("%-12s %-12s %s microseconds%n", query, store, text);
        rows.add(
            Json.fields().add("query", query.name()).add("store", store).add("micros", micros));
      });
    }
    if (json != null) ResultFile.write(json, results.add("results", rows));
  }

  /** Repeats the queries for the given time, and checks every result. */
  private double micros(Store store, int seconds, Query... queries) throws Exception {
    var began = System.nanoTime();
    var count = 0;
    for (; System.nanoTime() - began < seconds * 1_000_000_000L; count++) {
      var query = queries[count % queries.length];
      var size = query == Query.LATEST_TEN ? 10 : RANGE;
      var from = query == Query.LATEST_TEN ? documents - size : random.nextInt(documents - size);
      var found = store.run(query, from);
      if (found.size() != size || !found.stream().allMatch(it -> isWithin(it, from, size))) {
        throw new AssertionError(query + " returned " + found);
      }
    }
    return (System.nanoTime() - began) / 1e3 / count;
  }

  private static boolean isWithin(Map<?, ?> document, int from, int size) {
    return document.get("ts") instanceof Number ts
        && ts.intValue() >= from
        && ts.intValue() < from + size;
  }

  private Store quorate(String side) throws Exception {
    var port = PortAllocator.block();
    QuorateCli.of(side)
        .run("up", "--data=" + directory.resolve(side), "--nodes=1", "--base-port=" + port);
    var client = QuorateClient.builder().endpoints(NodeLocation.HOST + ":" + port).build();
    var events = client.collection("events").withTimeout(Duration.ofMinutes(2));
    var _ = events.createIfAbsent(CollectionOptions.documents().withIndexes("ts"));
    for (var batch : Lists.partition(IntStream.range(0, documents).boxed().toList(), 1_000)) {
      var _ =
          events.upsertAll(
              batch.stream()
                  .map(ts -> Document.of("e" + ts).with("ts", ts).with("text", TEXT))
                  .toList());
    }
    return (query, from) -> {
      var request =
          query == Query.LATEST_TEN
              ? DocumentQuery.where(Filter.all()).descending("ts").withLimit(10)
              : DocumentQuery.where(Filter.gte("ts", from).and(Filter.lt("ts", from + RANGE)));
      return events.query(request).documents().stream().<Map<?, ?>>map(Document::metadata).toList();
    };
  }

  private Store postgresql(ServerProcesses servers) throws Exception {
    var port = PortAllocator.block();
    servers.launch(
        PostgresqlCommand.of(PostgresqlCommand.INITDB, port, List.of("shared_buffers=1GB")),
        Files.createDirectories(directory.resolve("postgresql")));
    var url =
        "jdbc:postgresql://%s:%d/postgres?user=%s"
            .formatted(NodeLocation.HOST, port, PostgresqlCommand.USER);
    var connections = new ArrayList<Connection>();
    servers.await(
        "PostgreSQL accepts connections", () -> connections.add(DriverManager.getConnection(url)));
    var connection = connections.getFirst();
    versions.add("postgresql", connection.getMetaData().getDatabaseProductVersion());
    try (var statement = connection.createStatement()) {
      statement.execute(
          """
          CREATE TABLE events AS
            SELECT ('e' || ts) COLLATE "C" AS id, ts, jsonb_build_object('ts', ts, 'text', '%s') AS body
            FROM generate_series(0, %d) ts;
          ALTER TABLE events ADD PRIMARY KEY (id);
          CREATE INDEX ON events (ts)
          """
              .formatted(TEXT, documents - 1));
      statement.execute("VACUUM ANALYZE events");
      statement.execute("CHECKPOINT");
    }
    var select = "SELECT id, body FROM events ";
    var latest = connection.prepareStatement(select + "ORDER BY ts DESC, id LIMIT 10");
    var range = connection.prepareStatement(select + "WHERE ts >= ? AND ts < ? ORDER BY id");
    var mapper = new ObjectMapper();
    return (query, from) -> {
      range.setInt(1, from);
      range.setInt(2, from + RANGE);
      var found = new ArrayList<Map<?, ?>>();
      try (var rows = (query == Query.LATEST_TEN ? latest : range).executeQuery()) {
        while (rows.next()) found.add(mapper.readValue(rows.getString(2), Map.class));
      }
      return found;
    };
  }
}
