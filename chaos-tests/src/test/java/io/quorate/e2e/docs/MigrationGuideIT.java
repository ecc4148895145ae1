package io.quorate.e2e.docs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Await;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Bytes;
import io.quorate.client.Filter;
import io.quorate.client.ScanOptions;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.Shell;
import io.quorate.json.Json;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the recipes of the migration guide against etcd, Redis and PostgreSQL, which {@code
 * lab/install-tools --chaos} installs. The recipes run in a shell without {@code -e} or {@code
 * pipefail}, as they do when a reader pastes them.
 */
@Tag(Tier.PRIMARY)
class MigrationGuideIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Path PROGRAMS = Path.of("target", "migration", "bin").toAbsolutePath();
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^```\\w+\n(.*?)^```$");

  /** More than two pages of each recipe. */
  private static final int RECORDS = 1_200;

  private static final Duration TTL = Duration.ofMinutes(30);

  @RegisterExtension
  static final SharedCluster CLUSTER = new SharedCluster(Cluster.named("migration").nodes(1));

  private final int port = PortAllocator.block();
  private final Map<String, String> environment = new HashMap<>();
  private final List<Process> servers = new ArrayList<>();
  @TempDir private Path directory;

  @BeforeEach
  void prepare() throws IOException {
    Privileged.require(
        "the migration guide",
        Files.isDirectory(PROGRAMS)
            ? Optional.empty()
            : Optional.of("its programs are not installed"));
    CLUSTER.get().client().kv().deleteAll();
    Files.writeString(directory.resolve("export_etcd.py"), block("kv/range"));
    Files.writeString(directory.resolve("export_redis.py"), block("import redis\n"));
    environment.put("PATH", PROGRAMS + ":" + ROOT + ":" + System.getenv("PATH"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("QUORATE_ENDPOINTS", CLUSTER.get().node(1).address());
  }

  @AfterEach
  void stopServers() {
    servers.forEach(MigrationGuideIT::kill);
  }

  @Test
  void copiesEtcd() throws Exception {
    var url = "http://127.0.0.1:" + port;
    var recipe = block("python3 export_etcd.py").replace("http://127.0.0.1:2379", url);
    fails(recipe, "Connection refused");
    startEtcd(url, "--max-request-bytes 2000000");
    run(recipe);

    var expected = awkwardPairs();
    var puts = new StringBuilder();
    expected.forEach((key, value) -> puts.append(etcdPut(key, value, "0")));
    // A double cannot tell these lease IDs apart.
    puts.append(etcdPut(bytes("short"), bytes("1"), "9007199254740992"));
    puts.append(etcdPut(bytes("long"), bytes("2"), "9007199254740993"));
    expected.putAll(Map.of(bytes("short"), bytes("1"), bytes("long"), bytes("2")));
    Files.writeString(directory.resolve("puts"), puts);
    run(
        """
        python3 - <<'END'
        from urllib.request import urlopen
        urlopen("%1$s/v3/lease/grant", b'{"ID": "9007199254740992", "TTL": %2$d}').read()
        urlopen("%1$s/v3/lease/grant", b'{"ID": "9007199254740993", "TTL": %3$d}').read()
        for put in open("puts", "rb"):
            urlopen("%1$s/v3/kv/put", put).read()
        END
        """
            .formatted(url, TTL.toSeconds(), TTL.multipliedBy(4).toSeconds()));
    run(recipe);
    assertKeys(expected, Map.of(bytes("short"), TTL, bytes("long"), TTL.multipliedBy(4)));

    run("head -c 1600000 /dev/zero | etcdctl put oversized");
    fails(recipe, "limits.value_bytes");
  }

  @Test
  void copiesEtcdWithTlsAndAuthentication() throws Exception {
    var url = "https://127.0.0.1:" + port;
    run(
        """
        openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /O=test \
          -addext subjectAltName=IP:127.0.0.1
        """);
    environment.putAll(
        Map.of("ETCDCTL_CACERT", "cert.pem", "ETCDCTL_CERT", "cert.pem", "ETCDCTL_KEY", "key.pem"));
    startEtcd(
        url,
        "--cert-file cert.pem --key-file key.pem --trusted-ca-file cert.pem --client-cert-auth");
    run("etcdctl put a 1 && etcdctl user add root:secret && etcdctl auth enable");
    var recipe = block("python3 export_etcd.py").replace("http://127.0.0.1:2379", url);
    fails(recipe, "HTTP Error");
    environment.put("ETCDCTL_USER", "root:secret");
    run(recipe);
    assertKeys(Map.of(bytes("a"), bytes("1")), Map.of());
  }

  @Test
  void raisesTheRevisionAboveThoseOfEtcd() throws Exception {
    var nowMicros = TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis());
    run("quorate kv put imported 1");
    run(block("--in-place").replace("/mnt/backups", directory.resolve("backups").toString()));
    assertKeys(Map.of(bytes("imported"), bytes("1")), Map.of());
    assertTrue(CLUSTER.get().client().kv().put("new", "2").revision() > nowMicros);
  }

  private void startEtcd(String url, String options) throws IOException {
    environment.put("ETCDCTL_ENDPOINTS", url);
    start(
        "etcd --listen-client-urls %s --advertise-client-urls %1$s --listen-peer-urls http://127.0.0.1:%d %s"
            .formatted(url, port + 1, options),
        "etcdctl get a");
  }

  private static String etcdPut(Bytes key, Bytes value, String lease) {
    var base64 = Base64.getEncoder();
    return Json.text(
            Json.fields()
                .add("key", base64.encodeToString(key.toByteArray()))
                .add("value", base64.encodeToString(value.toByteArray()))
                .add("lease", lease))
        + "\n";
  }

  @Test
  void copiesRedis() throws Exception {
    var recipe = block("python3 export_redis.py").replace("6379", Integer.toString(port));
    fails(recipe, "Connection refused");
    var cli = "redis-cli -e -p " + port;
    start("redis-server --bind 127.0.0.1 --save '' --port " + port, cli + " ping");

    var expected = awkwardPairs();
    var commands = new StringBuilder();
    var hex = HexFormat.of().withPrefix("\\x");
    expected.forEach((key, value) ->
        commands.append(
            "SET \"%s\" \"%s\"\n"
                .formatted(hex.formatHex(key.toByteArray()), hex.formatHex(value.toByteArray()))));
    commands.append(
        """
        INCRBY counter 9223372036854775807
        SET session active PX %1$d
        HSET hash "a\\"b" "c\\nd" "" "é"
        PEXPIRE hash %1$d
        RPUSH list b "" a b
        SADD set b 10 a
        ZADD zset -inf low 0.1 middle 9007199254740992 high
        """
            .formatted(TTL.toMillis()));
    Map.of(
            "counter", "9223372036854775807",
            "session", "active",
            "hash", "{\"a\\\"b\": \"c\\nd\", \"\": \"\\u00e9\"}",
            "list", "[\"b\", \"\", \"a\", \"b\"]",
            "set", "[\"10\", \"a\", \"b\"]",
            "zset",
                "[[\"low\", \"-inf\"], [\"middle\", \"0.1\"], [\"high\", \"9007199254740992\"]]")
        .forEach((key, value) -> expected.put(bytes(key), bytes(value)));
    Files.writeString(directory.resolve("commands"), commands);
    run(cli + " <commands >/dev/null");
    run(recipe);
    assertKeys(expected, Map.of(bytes("session"), TTL, bytes("hash"), TTL));

    // The filtered verification ignores a key that may have expired, but no other key.
    var kv = CLUSTER.get().client().kv();
    kv.delete("session");
    run(block("lasting.jsonl"));
    kv.delete("counter");
    fails(block("lasting.jsonl"), "is missing key counter");

    run(cli + " xadd events '*' a 1");
    fails(recipe, "key b'events' has the unsupported type stream");
    run(cli + " del events && printf '\\377' | " + cli + " -x rpush list");
    fails(recipe, "key b'list' has an element that is not UTF-8");
    assertEquals(Optional.empty(), kv.get("counter").value(), "a failed export was imported");
  }

  @Test
  void copiesPgvector() throws Exception {
    environment.putAll(
        Map.of("PGHOST", "127.0.0.1", "PGPORT", "" + port, "PGUSER", "postgres", "TZ", "UTC"));
    // PostgreSQL refuses to run as root. Its encoding and extra_float_digits must not affect the
    // copy.
    start(
        (Shell.isRoot() ? "unshare --ipc --map-user=1 --map-group=1 " : "")
            + "sh -c 'initdb -D data -U postgres -E LATIN1 --no-locale --no-sync"
            + " && exec postgres -D data -h 127.0.0.1 -k \"\" -c extra_float_digits=0'",
        "psql -Xc 'SELECT 1'");
    var recipe = block("FROM items;");
    var items = CLUSTER.get().client().collection("items");
    fails(recipe, "relation \"items\" does not exist");
    assertEquals(Optional.empty(), items.describe());

    var random = TestSeed.random("migration");
    var vectors = new HashMap<String, float[]>();
    var rows = new StringBuilder();
    for (var id = 0; id < RECORDS; id++) {
      var vector = new float[] {random.nextFloat(), random.nextFloat(), -random.nextFloat() / 1e9f};
      vectors.put(Integer.toString(id), vector);
      rows.append("INSERT INTO items VALUES (%d, '%s');\n".formatted(id, Arrays.toString(vector)));
    }
    sql(
        """
        CREATE EXTENSION vector;
        CREATE TABLE items (id bigint PRIMARY KEY, embedding vector(3), body text, views bigint,
          price numeric, created timestamptz, tags text[], extra json, weight float8);
        INSERT INTO items VALUES (9223372036854775807, NULL, E'"é"\\n\\\\n\\t', 9007199254740993,
          19.90, '2024-02-29 12:00Z', '{a,NULL}', E'{"a":\\n{"b": true}}', 0.30000000000000004);
        """
            + rows);
    run(recipe);
    assertEquals(RECORDS + 1, items.count(Filter.all()));
    vectors.forEach(
        (id, vector) -> assertArrayEquals(vector, items.get(id).orElseThrow().vector(), id));
    var awkward = items.get("9223372036854775807").orElseThrow();
    assertEquals(0, awkward.vector().length);
    assertEquals(
        Map.of(
            "body",
            "\"é\"\n\\n\t",
            "views",
            9007199254740993L,
            "price",
            19.9,
            "created",
            "2024-02-29T12:00:00+00:00",
            "tags",
            Arrays.asList("a", null),
            "extra",
            Map.of("a", Map.of("b", true)),
            "weight",
            0.30000000000000004),
        awkward.metadata());
    assertEquals(
        sql("SELECT id FROM items ORDER BY embedding <=> '[1,2,3]' LIMIT 1").strip(),
        items.search(new float[] {1, 2, 3}, 1).hits().getFirst().document().id());

    sql("UPDATE items SET embedding = '[0.5,0,-2]' WHERE id = 0");
    for (var type : List.of("halfvec", "sparsevec")) {
      sql("ALTER TABLE items ALTER embedding TYPE " + type);
      items.delete("0");
      run(recipe);
      assertArrayEquals(new float[] {0.5f, 0, -2}, items.get("0").orElseThrow().vector(), type);
    }

    // The collection now has one document more than the table.
    sql("DELETE FROM items WHERE id = 1");
    fails(recipe, "imported 1,200 documents");
    sql("UPDATE items SET price = 0.12345678901234567890123 WHERE id = 0");
    fails(recipe, "price");
    sql("CREATE USER reader; GRANT SELECT ON items TO reader");
    sql("ALTER TABLE items ENABLE ROW LEVEL SECURITY");
    environment.putAll(Map.of("PGUSER", "reader", "PGDATABASE", "postgres"));
    fails(recipe, "row-level security");
  }

  private String sql(String statements) throws Exception {
    Files.writeString(directory.resolve("statements.sql"), statements);
    return run("PGCLIENTENCODING=UTF8 psql -XqAt1 -v ON_ERROR_STOP=1 -f statements.sql");
  }

  /** Returns binary pairs, with an empty value and more data than gRPC's default of 4 MiB. */
  private static Map<Bytes, Bytes> awkwardPairs() {
    var random = TestSeed.random("migration");
    var pairs = new TreeMap<Bytes, Bytes>();
    for (var i = 0; i < RECORDS; i++) {
      var value = new byte[i < 6 ? 1 << 20 : random.nextInt(50)];
      random.nextBytes(value);
      // Each key is the immediate successor of the previous one, so paging must be exact.
      pairs.put(bytes("\377" + "\0".repeat(i)), Bytes.of(value));
    }
    pairs.put(bytes("\0"), Bytes.EMPTY);
    pairs.put(bytes("\"quoted\" \t\\n\r\n"), bytes("\n"));
    return pairs;
  }

  private static Bytes bytes(String latin1) {
    return Bytes.of(latin1.getBytes(ISO_8859_1));
  }

  private static void assertKeys(Map<Bytes, Bytes> expected, Map<Bytes, Duration> ttls) {
    var count = 0;
    try (var cursor = CLUSTER.get().client().kv().scan(ScanOptions.prefix(""))) {
      for (var pair : cursor) {
        count++;
        assertEquals(expected.get(pair.key()), pair.value(), pair.key()::toString);
        assertEquals(ttls.containsKey(pair.key()), pair.ttl().isPresent(), pair.key()::toString);
        var elapsed =
            ttls.getOrDefault(pair.key(), Duration.ZERO).minus(pair.ttl().orElse(Duration.ZERO));
        assertTrue(elapsed.abs().compareTo(TTL.dividedBy(2)) < 0, pair::toString);
      }
    }
    assertEquals(expected.size(), count);
  }

  /** Returns the guide's only code block that contains the text. */
  private static String block(String text) throws IOException {
    var blocks =
        CODE_BLOCK
            .matcher(Files.readString(ROOT.resolve("docs/guides/migration.md")))
            .results()
            .map(match -> match.group(1))
            .filter(code -> code.contains(text))
            .toList();
    assertEquals(1, blocks.size(), "code blocks that contain " + text);
    return blocks.getFirst();
  }

  private void start(String server, String probe) throws IOException {
    var log = directory.resolve("server.log");
    servers.add(launch("exec " + server, log));
    Await.until(
        "the server is ready",
        Cluster.TIMEOUT,
        () -> execute(probe).status() == 0,
        () -> Shell.run("tail", log.toString()));
  }

  private String run(String script) throws Exception {
    var result = execute(script);
    assertEquals(0, result.status(), script + "\n" + result.output());
    return result.output();
  }

  private void fails(String script, String message) throws Exception {
    var result = execute(script);
    assertNotEquals(0, result.status(), script + "\n" + result.output());
    assertTrue(result.output().contains(message), result.output());
  }

  private Result execute(String script) throws Exception {
    var output = directory.resolve("command.log");
    var process = launch(script, output);
    var exited = process.waitFor(3, TimeUnit.MINUTES);
    kill(process);
    assertTrue(exited, "timed out: " + script);
    return new Result(process.exitValue(), Files.readString(output, ISO_8859_1));
  }

  private Process launch(String script, Path output) throws IOException {
    var builder =
        new ProcessBuilder("sh", "-c", script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    // A developer's variables must not send these commands to other servers.
    builder.environment().keySet().removeIf(name -> name.matches("(QUORATE_|ETCD|PG).*"));
    builder.environment().putAll(environment);
    var process = builder.start();
    process.getOutputStream().close();
    return process;
  }

  private static void kill(Process process) {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }

  private record Result(int status, String output) {}
}
