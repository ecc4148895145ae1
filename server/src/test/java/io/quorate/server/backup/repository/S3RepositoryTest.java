package io.quorate.server.backup.repository;

import static java.util.stream.Collectors.toSet;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.SourceNode;
import io.quorate.server.backup.restore.BackupFinder;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;

/**
 * Tests the S3 repository against a fake server that injects faults. {@code S3BackupIT} tests it
 * against real servers.
 */
@Tag("integration")
class S3RepositoryTest {
  private static final AwsCredentialsProvider KEYS =
      StaticCredentialsProvider.create(AwsBasicCredentials.create("access", "secret"));
  private static final int PART_BYTES = 1 << 20;

  /** The parts of the multipart upload in progress, by part number. */
  private final Map<Integer, byte[]> parts = new ConcurrentSkipListMap<>();

  /**
   * How long the fake server takes to receive one part of an upload, which simulates a slow
   * network.
   */
  private volatile Duration partDelay = Duration.ZERO;

  /**
   * Whether the fake server returns an error after it has successfully completed a multipart
   * upload.
   */
  private volatile boolean losesCompletion;

  private final Map<String, byte[]> objects = new ConcurrentSkipListMap<>();
  private final Map<String, Instant> written = new ConcurrentSkipListMap<>();

  /** The fake server's clock, which deliberately differs from the local clock. */
  private volatile Instant now = Instant.parse("2013-05-24T00:00:00Z");

  /**
   * The number of upcoming requests that fail, alternately with status 503 and a truncated body.
   */
  private final AtomicInteger failuresLeft = new AtomicInteger();

  /** The number of upcoming requests that the fake S3 server leaves unanswered. */
  private final AtomicInteger unanswered = new AtomicInteger();

  /** The number of upcoming responses that stall midway while their connection stays open. */
  private final AtomicInteger stalled = new AtomicInteger();

  /**
   * A pattern for the requests to deny, matched against text such as {@code PUT my
   * cluster/objects/1}.
   */
  private volatile String denied = "";

  /** Receives the next request instead of the fake server, so that a test can handle it later. */
  private final AtomicReference<@Nullable CompletableFuture<HttpExchange>> delayed =
      new AtomicReference<>();

  @TempDir Path temp;
  private HttpServer server;
  private S3Repository repository;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/bucket", this::handle);
    server.start();
    repository = repository(Duration.ofSeconds(5));
  }

  private S3Repository repository(Duration timeout) {
    return repository("s3://bucket/my cluster", timeout);
  }

  private S3Repository repository(String location, Duration timeout) {
    var endpoint = Map.of("AWS_ENDPOINT_URL", "http://127.0.0.1:" + server.getAddress().getPort());
    return new S3Repository(
        location,
        new S3Clients(endpoint, Map.of()).create(KEYS, timeout),
        new S3Repository.Uploads(PART_BYTES, timeout));
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private void handle(HttpExchange exchange) throws IOException {
    CompletableFuture<HttpExchange> receiver = delayed.getAndSet(null);
    if (receiver != null) {
      receiver.complete(exchange);
      return;
    }
    if (unanswered.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0) {
      return;
    }
    if (stalled.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0) {
      exchange.sendResponseHeaders(200, 7);
      exchange.getResponseBody().write(new byte[3]);
      exchange.getResponseBody().flush();
      return;
    }
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      String name = exchange.getRequestURI().getPath().replaceFirst("/bucket/?", "");
      String query = Objects.requireNonNullElse(exchange.getRequestURI().getQuery(), "");
      Uninterruptibles.sleepUninterruptibly(
          partDelay.multipliedBy(body.length).dividedBy(PART_BYTES));
      int failureNumber = failuresLeft.getAndUpdate(remaining -> Math.max(0, remaining - 1));
      if (failureNumber % 2 == 1) {
        exchange.sendResponseHeaders(503, -1);
      } else if (failureNumber > 0) {
        exchange.sendResponseHeaders(200, 1000);
        // Send only half of the announced length to simulate a truncated response.
        exchange.getResponseBody().write(new byte[500]);
      } else if ((exchange.getRequestMethod() + " " + name).matches(denied)) {
        exchange.sendResponseHeaders(403, -1);
      } else if (query.contains("upload")) {
        multipart(exchange, name, query, body);
      } else if (exchange.getRequestMethod().equals("HEAD")) {
        exchange.sendResponseHeaders(objects.containsKey(name) ? 200 : 404, -1);
      } else if (exchange.getRequestMethod().equals("PUT")) {
        written.put(name, now);
        objects.put(name, body);
        exchange.sendResponseHeaders(200, -1);
      } else if (exchange.getRequestMethod().equals("DELETE")) {
        objects.remove(name);
        exchange.sendResponseHeaders(204, -1);
      } else {
        byte[] found = name.isEmpty() ? page(exchange.getRequestURI()) : objects.get(name);
        exchange.sendResponseHeaders(found == null ? 404 : 200, found == null ? -1 : found.length);
        if (found != null) {
          exchange.getResponseBody().write(found);
        }
      }
    }
  }

  private void multipart(HttpExchange exchange, String name, String query, byte[] body)
      throws IOException {
    int status = 200;
    if (exchange.getRequestMethod().equals("PUT")) {
      parts.put(Integer.valueOf(query.replaceFirst(".*partNumber=(\\d+).*", "$1")), body);
      exchange.getResponseHeaders().set("ETag", "tag");
    } else if (exchange.getRequestMethod().equals("DELETE")) {
      parts.clear();
    } else if (query.contains("uploadId") && parts.isEmpty()) {
      status = 404;
    } else if (query.contains("uploadId")) {
      written.put(name, now);
      objects.put(name, Bytes.concat(parts.values().toArray(byte[][]::new)));
      parts.clear();
      status = losesCompletion ? 503 : 200;
    }
    byte[] xml = "<Result><UploadId>1</UploadId></Result>".getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(status, xml.length);
    exchange.getResponseBody().write(xml);
  }

  /**
   * Returns one page of a bucket listing. S3 lets the server choose the page size, and this one
   * returns at most three objects.
   */
  private byte[] page(URI request) {
    var query = new TreeMap<String, String>();
    for (String part : request.getQuery().split("&", -1)) {
      query.put(part.substring(0, part.indexOf('=')), part.substring(part.indexOf('=') + 1));
    }
    var xml = new StringBuilder("<ListBucketResult>");
    int count = 0;
    for (var object : objects.entrySet()) {
      if (object.getKey().startsWith(query.get("prefix"))
          && object.getKey().compareTo(query.getOrDefault("continuation-token", "")) > 0) {
        xml.append("<Contents><Key>").append(object.getKey()).append("</Key><Size>");
        xml.append(object.getValue().length).append("</Size><LastModified>");
        xml.append(written.get(object.getKey())).append("</LastModified></Contents>");
        if (++count == 3) {
          xml.append("<NextContinuationToken>").append(object.getKey());
          xml.append("</NextContinuationToken>");
          break;
        }
      }
    }
    return xml.append("</ListBucketResult>").toString().getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void anUploadMayTakeLongerThanTheTimeoutWhileItMakesProgress() throws IOException {
    byte[] content = new byte[6 * PART_BYTES + 1];
    new Random(1).nextBytes(content);
    partDelay = Duration.ofMillis(200);
    repository(Duration.ofSeconds(1)).put("objects/1", Files.write(temp.resolve("file"), content));
    assertArrayEquals(content, objects.get("my cluster/objects/1"));
  }

  @Test
  void aMultipartUploadSucceedsWhenTheResponseToItsCompletionIsLost() throws IOException {
    losesCompletion = true;
    repository.put("objects/1", Files.write(temp.resolve("file"), new byte[PART_BYTES + 1]));
    assertEquals(Map.of("objects/1", PART_BYTES + 1L), repository.list("objects/"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"team#1", "my cluster", "a?b", "100%", "a%20b", "a+b=c:d"})
  void everyCharacterAfterTheBucketBelongsToThePrefix(String prefix) throws IOException {
    repository("s3://bucket/" + prefix, Duration.ofSeconds(5)).write("name", new byte[1]);
    assertEquals(Set.of(prefix + "/name"), objects.keySet());
  }

  @ParameterizedTest
  @ValueSource(strings = {"s3://", "s3:///prefix", "s3://my bucket/prefix"})
  void aLocationNeedsABucket(String location) {
    assertThrows(IllegalArgumentException.class, () -> repository(location, Duration.ofSeconds(5)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost:9000", "127.0.0.1:9000", "minio.internal", "http://"})
  void anInvalidEndpointNamesItsVariable(String endpoint) {
    var clients = new S3Clients(Map.of("AWS_ENDPOINT_URL", endpoint), Map.of());
    var failure =
        assertThrows(IllegalArgumentException.class, () -> clients.create(KEYS, Duration.ZERO));
    assertTrue(String.valueOf(failure.getMessage()).startsWith("AWS_ENDPOINT_URL must be a URL"));
  }

  @Test
  void anInvalidEndpointIsReportedWithoutItsCredentials() {
    var clients = new S3Clients(Map.of("AWS_ENDPOINT_URL", "http://id:se/cret@a b"), Map.of());
    var failure =
        assertThrows(IllegalArgumentException.class, () -> clients.create(KEYS, Duration.ZERO));
    assertTrue(String.valueOf(failure.getMessage()).endsWith("\"(hidden)@a b\""));
    assertNull(failure.getCause());
  }

  @Test
  void anEmptyVariableCountsAsUnset() {
    var variables =
        Map.of("AWS_ENDPOINT_URL", "", "AWS_REGION", "", "AWS_DEFAULT_REGION", "eu-central-1");
    try (var client = new S3Clients(variables, Map.of()).create(KEYS, Duration.ofSeconds(1))) {
      assertEquals(
          "https://bucket.s3.eu-central-1.amazonaws.com/key",
          client.utilities().getUrl(url -> url.bucket("bucket").key("key")).toString());
    }
  }

  @Test
  void retriesTransientFailures() throws IOException {
    byte[] content = new byte[2000];
    for (int i = 0; i < 7; i++) {
      repository.put("objects/" + i, Files.write(temp.resolve("file"), content));
    }
    failuresLeft.set(3);
    repository.put("objects/7", Files.write(temp.resolve("file"), content));
    assertFalse(
        Files.exists(temp.resolve("file")), "the local file must be deleted after the upload");
    failuresLeft.set(3);
    assertEquals(8, repository.list("objects/").size());
    failuresLeft.set(3);
    repository.get("objects/7", temp.resolve("copy"));
    assertArrayEquals(content, Files.readAllBytes(temp.resolve("copy")));
    repository.delete("objects/7");
    assertEquals(7, repository.list("objects/").size());
  }

  @Test
  void retriesARequestThatTimesOut() throws IOException {
    repository.put("objects/1", Files.write(temp.resolve("file"), new byte[7]));
    unanswered.set(1);
    assertArrayEquals(new byte[7], repository(Duration.ofSeconds(1)).read("objects/1"));
  }

  @Test
  @Timeout(30)
  void anUnansweredListingDoesNotWaitForTheReadTimeout() throws IOException {
    repository.write("objects/1", new byte[7]);
    var endpoint = Map.of("AWS_ENDPOINT_URL", "http://127.0.0.1:" + server.getAddress().getPort());
    var slow =
        new S3Repository(
            "s3://bucket/my cluster",
            new S3Clients(endpoint, Map.of()).create(KEYS, Duration.ofMinutes(5)),
            new S3Repository.Uploads(PART_BYTES, Duration.ofSeconds(1)));
    unanswered.set(1);
    assertEquals(Map.of("objects/1", 7L), slow.list("objects/"));
  }

  @Test
  @Timeout(30)
  void retriesAStalledResponse() throws IOException {
    repository.put("objects/1", Files.write(temp.resolve("file"), new byte[7]));
    stalled.set(1);
    repository(Duration.ofSeconds(1)).get("objects/1", temp.resolve("copy"));
    assertArrayEquals(new byte[7], Files.readAllBytes(temp.resolve("copy")));
  }

  /** Repeated backup failures must not fill up the node's disk. */
  @Test
  void aFailedUploadLeavesNoFilesOnTheNode() throws Exception {
    var backups = new BackupStore(repository, ProgressListener.NONE);
    denied = "PUT .*/objects/.*";
    try (var node = new SourceNode(temp.resolve("n2"))) {
      node.put("key", "value");
      Path scratch = repository.scratch();
      assertThrows(IOException.class, () -> new BackupJob(backups, node).run(node.asSource()));
      assertFalse(Files.exists(scratch));
      try (var snapshots = Files.list(temp.resolve("n2/snapshots"))) {
        assertEquals(List.of(), snapshots.toList());
      }
      assertEquals(List.of(), backups.list());
    }
  }

  @Test
  void aBackupInABucketRestores() throws Exception {
    var backups = new BackupStore(repository, ProgressListener.NONE);
    try (var node = new SourceNode(temp.resolve("n2"))) {
      node.put("key", "value");
      BackupManifest backup = new BackupJob(backups, node).run(node.asSource()).backup();
      assertEquals(node.digests.get(backup.index()), backup.digest());
      backups.verify(backup);
      node.put("key", "another");
      BackupJob.Result second = new BackupJob(backups, node).run(node.asSource());
      assertTrue(second.copiedBytes() < second.backup().sizeBytes());
      objects.keySet().removeIf(name -> name.endsWith(backup.files().getFirst().sha256()));
      assertEquals(1, backups.list().stream().filter(BackupStore.Listed::isRestorable).count());
    }
  }

  @Test
  void aDamagedObjectIsReplacedByTheNextBackup() throws Exception {
    var backups = new BackupStore(repository, ProgressListener.NONE);
    try (var node = new SourceNode(temp.resolve("n2"))) {
      node.put("key", "value");
      BackupManifest first = new BackupJob(backups, node).run(node.asSource()).backup();
      objects.replaceAll(
          (name, content) -> name.contains("/objects/") ? new byte[content.length] : content);
      assertThrows(RequestException.class, () -> backups.verify(first));
      backups.verify(new BackupJob(backups, node).run(node.asSource()).backup());
    }
  }

  @Test
  void pruneDeletesTheObjectsOfAFormerKey() throws Exception {
    try (var node = new SourceNode(temp.resolve("n2"))) {
      node.put("key", "value");
      var _ = new BackupJob(encryptedStore("a"), node).run(node.asSource());
      Set<String> former = Set.copyOf(repository.list(Repository.OBJECTS).keySet());
      // Backup IDs sort by second and then by log index, so this write makes the next backup sort
      // later.
      node.put("key", "later");
      BackupStore present = encryptedStore("b");
      var _ =
          new BackupJob(present, node, new BackupJob.Options(false, true, 0)).run(node.asSource());
      assertEquals(former.size(), present.prune(1, true).files());
      assertTrue(Collections.disjoint(former, repository.list(Repository.OBJECTS).keySet()));
      present.verify(new BackupFinder(present).newest());
    }
  }

  @Test
  void aBackupFailsIfItsFilesAreDeletedConcurrently() throws Exception {
    BackupStore racingStore =
        withHook(
            "put",
            ".*json",
            () -> repository.delete(repository.list(Repository.OBJECTS).firstKey()));
    try (var node = new SourceNode(temp.resolve("n2"))) {
      node.put("key", "value");
      assertThrows(RequestException.class, () -> backup(racingStore, node));
      assertEquals(List.of(), openStore().list());
    }
  }

  /**
   * A running backup of node n2 reuses files from that node's previous backup. A concurrent prune
   * must not delete those files.
   */
  @Test
  void aPruneDoesNotDeleteFilesOfARunningBackup() throws Exception {
    try (var n2 = new SourceNode(temp.resolve("n2"));
        var n3 = new SourceNode(temp.resolve("n3"))) {
      backUpBoth(n2, n3);
      BackupStore racingStore =
          withHook(
              "put",
              ".*json",
              () ->
                  assertThrows(RepositoryLockedException.class, () -> openStore().prune(1, false)));
      openStore().verify(backup(racingStore, n2));
      assertEquals(2, openStore().prune(1, false).backups().size());
      openStore().verify(new BackupFinder(openStore()).newest());
    }
  }

  /**
   * A backup that started during a prune could upload files that the prune has already selected for
   * deletion.
   */
  @Test
  void noBackupBeginsWhileAPruneDeletes() throws Exception {
    try (var n2 = new SourceNode(temp.resolve("n2"));
        var n3 = new SourceNode(temp.resolve("n3"))) {
      backUpBoth(n2, n3);
      BackupStore racingStore =
          withHook(
              "withoutKey",
              "",
              () -> assertThrows(RepositoryLockedException.class, () -> backup(openStore(), n2)));
      assertTrue(racingStore.prune(1, false).files() > 0);
      openStore().verify(backup(openStore(), n2));
    }
  }

  @Test
  void backupsWithoutDeletePermissionSucceedAndDoNotBlockPruning() throws Exception {
    try (var n2 = new SourceNode(temp.resolve("n2"));
        var n3 = new SourceNode(temp.resolve("n3"))) {
      denied = "DELETE .*";
      backUpBoth(n2, n3);
      denied = "";
      assertEquals(1, openStore().prune(1, false).backups().size());
      assertEquals(Map.of(), repository.list(RepositoryLock.PREFIX));
    }
  }

  @Test
  void theNextPruneCleansUpAfterAFailedPrune() throws Exception {
    try (var n2 = new SourceNode(temp.resolve("n2"));
        var n3 = new SourceNode(temp.resolve("n3"))) {
      backUpBoth(n2, n3);
      denied = "DELETE .*/objects/.*";
      assertThrows(IOException.class, () -> openStore().prune(1, false));
      denied = "";
      openStore().prune(1, false);
      assertEquals(
          new BackupFinder(openStore())
              .newest().files().stream().map(BackupManifest.Content::object).collect(toSet()),
          repository.list(Repository.OBJECTS).keySet());
    }
  }

  @Test
  void pruneDeletesTheUploadsOfFailedBackupsButNoForeignObjects() throws Exception {
    try (var failing = new SourceNode(temp.resolve("n2"));
        var node = new SourceNode(temp.resolve("n3"))) {
      failing.put("key", "never backed up");
      denied = "PUT .*/backups/.*";
      assertThrows(IOException.class, () -> backup(openStore(), failing));
      denied = "";
      node.put("key", "value");
      BackupManifest good = backup(openStore(), node);
      repository.write(Repository.OBJECTS + "README", new byte[1]);
      assertTrue(openStore().prune(1, false).files() > 0);
      assertEquals(good.files().size() + 1, repository.list(Repository.OBJECTS).size());
      openStore().verify(good);
    }
  }

  @Test
  void aBucketWithoutAMarkerIsRefusedUntouched() throws Exception {
    try (var node = new SourceNode(temp.resolve("n2"))) {
      node.put("key", "value");
      backup(openStore(), node);
      repository.delete("FORMAT");
      Set<String> before = Set.copyOf(objects.keySet());
      denied = "(PUT|DELETE) .*";
      var refusal = assertThrows(RequestException.class, () -> backup(openStore(), node));
      assertTrue(refusal.error().getMessage().contains("development build"));
      assertEquals(before, objects.keySet());
    }
  }

  @Test
  void aLockExpiresIfItIsNotRenewed() throws Exception {
    try (var node = new SourceNode(temp.resolve("n2"))) {
      node.put("key", "value");
      // Other releases share the repository, so the name of a lock must not change.
      repository.put("running/backup-killed", Files.write(temp.resolve("file"), new byte[1]));
      backup(openStore(), node);
      assertThrows(RepositoryLockedException.class, () -> openStore().prune(1, false));
      now = now.plus(RepositoryLock.TTL);
      openStore().prune(1, false);
      assertEquals(Map.of(), repository.list(RepositoryLock.PREFIX));
    }
  }

  @Test
  void theOwnerStopsOnceItsLockMayHaveExpired() throws Exception {
    var nanos = new AtomicLong();
    try (var lock =
        RepositoryLock.acquire(
            repository, Repository.Operation.PRUNE, RepositoryLock.RENEWAL_INTERVAL, nanos::get)) {
      lock.requireAlive();
      nanos.set(RepositoryLock.TTL.toNanos() / 2);
      assertThrows(IOException.class, lock::requireAlive);
    }
  }

  @Test
  void aRenewalInFlightDoesNotRecreateAReleasedLock() throws Exception {
    var lock =
        RepositoryLock.acquire(
            repository, Repository.Operation.PRUNE, Duration.ofMillis(1), System::nanoTime);
    var renewal = new CompletableFuture<HttpExchange>();
    delayed.set(renewal);
    HttpExchange inFlight = renewal.get();
    Thread closer = Thread.ofPlatform().start(lock::close);
    await().until(() -> !closer.isAlive() || closer.getState() == Thread.State.WAITING);
    handle(inFlight);
    closer.join();
    assertEquals(Set.of(), objects.keySet());
  }

  @Test
  void anInterruptedOperationReleasesItsLock() throws Exception {
    try (var _ = repository.lock(Repository.Operation.BACKUP)) {
      Thread.currentThread().interrupt();
    }
    assertTrue(Thread.interrupted());
    assertEquals(Set.of(), objects.keySet());
  }

  /** Backs up both nodes, so that the backup of n3 is the newer one. */
  private void backUpBoth(SourceNode n2, SourceNode n3) throws Exception {
    n2.put("key", "value");
    backup(openStore(), n2);
    n3.put("key", "value");
    n3.put("key", "later");
    backup(openStore(), n3);
    n2.put("key", "later");
    n2.put("key", "last");
  }

  private static BackupManifest backup(BackupStore backups, SourceNode node) throws Exception {
    return new BackupJob(backups, node).run(node.asSource()).backup();
  }

  /** Opens a separate backup store on the same S3 bucket, as another process would. */
  private BackupStore openStore() {
    return new BackupStore(repository(Duration.ofSeconds(5)), ProgressListener.NONE);
  }

  /**
   * Returns a store that runs an action before each call to the named repository method whose first
   * argument matches the pattern.
   */
  private BackupStore withHook(String methodName, String name, Executable hook) {
    return new BackupStore(
        (Repository)
            Proxy.newProxyInstance(
                Repository.class.getClassLoader(),
                new Class<?>[] {Repository.class},
                (_, method, arguments) -> {
                  if (method.getName().equals(methodName)
                      && (arguments == null || arguments[0].toString().matches(name))) {
                    hook.execute();
                  }
                  try {
                    return method.invoke(repository, arguments);
                  } catch (InvocationTargetException e) {
                    throw e.getCause();
                  }
                }),
        ProgressListener.NONE);
  }

  private BackupStore encryptedStore(String digit) throws IOException {
    Path key = Files.writeString(temp.resolve("key"), digit.repeat(64));
    return new BackupStore(
        new EncryptedRepository(repository, BackupCipher.read(key)), ProgressListener.NONE);
  }

  @Test
  void doesNotRetryADeniedRequest() {
    server.removeContext("/bucket");
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            failuresLeft.incrementAndGet();
            byte[] errorBody =
                "<Error><Code>AccessDenied</Code><Message>no</Message></Error>"
                    .getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(403, errorBody.length);
            exchange.getResponseBody().write(errorBody);
          }
        });
    var failure = assertThrows(IOException.class, () -> repository.list("objects/"));
    assertTrue(String.valueOf(failure.getMessage()).endsWith("403 AccessDenied: no"));
    assertEquals(1, failuresLeft.get());
  }
}
