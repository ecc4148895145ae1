package io.quorate.server.backup;

import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.jspecify.annotations.Nullable;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/**
 * A bucket of S3, or of a server that speaks its protocol. Needs the rights to list, get and put;
 * to delete only for pruning.
 *
 * <p>An object is whole or not there, so there is nothing to rename. What fails for a reason that
 * may pass is tried again: no answer, half of one, 5xx, and "slow down".
 */
final class S3Place implements BackupPlace {
  private static final int ATTEMPTS = 6;
  private static final long FIRST_PAUSE_MS = 200;

  private static final int NOT_FOUND = 404;
  private static final int TOO_MANY = 429;
  private static final int SERVER_ERROR = 500;
  private static final String EMPTY = Sha256.of(new byte[0]);

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(10))
          .build();

  private final URI bucket;
  private final String prefix;
  private final S3Signature signature;
  private final Duration patience;

  private final LocalScratch scratch = new LocalScratch();

  /** While it is locked. */
  private volatile @Nullable Marker marker;

  /**
   * An object in a list.
   *
   * @param modified ISO 8601, by the clock of the bucket
   */
  record Stored(String name, long sizeBytes, String modified) {
    Instant written() throws IOException {
      try {
        return Instant.parse(modified);
      } catch (DateTimeParseException e) {
        throw new IOException("the store does not say when " + name + " was written", e);
      }
    }
  }

  /**
   * The part of a bucket whose names begin with the prefix.
   *
   * @param bucket its address, which ends in a slash
   * @param prefix empty, or ends in a slash
   * @param patience for one answer, and for each further part of an object
   */
  S3Place(URI bucket, String prefix, S3Signature signature, Duration patience) {
    this.bucket = bucket;
    this.prefix = prefix;
    this.signature = signature;
    this.patience = patience;
  }

  /**
   * The one that {@code s3://BUCKET/PREFIX} names, by the variables that tools for S3 share.
   *
   * @throws IllegalArgumentException one of them is missing
   */
  static S3Place of(URI name, Map<String, String> environment) {
    String region = environment.getOrDefault("AWS_REGION", "us-east-1");
    String endpoint =
        environment.getOrDefault("AWS_ENDPOINT_URL", "https://s3." + region + ".amazonaws.com");
    var signature =
        new S3Signature(
            needed("AWS_ACCESS_KEY_ID", environment),
            needed("AWS_SECRET_ACCESS_KEY", environment),
            environment.getOrDefault("AWS_SESSION_TOKEN", ""),
            region);
    String path = name.getPath().replaceFirst("^/+", "");
    return new S3Place(
        URI.create(endpoint.replaceFirst("/+$", "") + "/" + name.getAuthority() + "/"),
        path.isEmpty() || path.endsWith("/") ? path : path + "/",
        signature,
        Duration.ofMinutes(5));
  }

  private static String needed(String variable, Map<String, String> environment) {
    String value = environment.getOrDefault(variable, "");
    if (value.isEmpty()) {
      throw new IllegalArgumentException("a place on S3 needs the variable " + variable);
    }
    return value;
  }

  @Override
  public void put(String name, Path file) throws IOException {
    send("PUT", address(name), BodyPublishers.ofFile(file), Sha256.of(file), null);
    Files.delete(file); // it will be read back, and the disk need not have it twice
  }

  /** Stores a small content. */
  void write(String name, byte[] content) throws IOException {
    send("PUT", address(name), BodyPublishers.ofByteArray(content), Sha256.of(content), null);
  }

  @Override
  public byte[] read(String name) throws IOException {
    return get(address(name), null);
  }

  @Override
  public void get(String name, Path target) throws IOException {
    get(address(name), target);
  }

  @Override
  public Optional<Path> file(String name) {
    return Optional.empty();
  }

  @Override
  public SortedMap<String, Long> list(String start) throws IOException {
    SortedMap<String, Long> sizes = new TreeMap<>();
    stored(start).forEach(object -> sizes.put(object.name(), object.sizeBytes()));
    return sizes;
  }

  /** Everything whose name starts so. */
  List<Stored> stored(String start) throws IOException {
    List<Stored> all = new ArrayList<>();
    String page = "";
    do {
      String query = "list-type=2&prefix=" + encoded(prefix + start);
      URI address =
          URI.create(
              bucket
                  + "?"
                  + (page.isEmpty() ? "" : "continuation-token=" + encoded(page) + "&")
                  + query);
      Element answer = parse(get(address, null));
      NodeList objects = answer.getElementsByTagName("Contents");
      for (int i = 0; i < objects.getLength(); i++) {
        Element object = (Element) objects.item(i);
        all.add(
            new Stored(
                text(object, "Key").substring(prefix.length()),
                Long.parseLong(text(object, "Size")),
                text(object, "LastModified")));
      }
      page = text(answer, "NextContinuationToken");
    } while (!page.isEmpty());
    return all;
  }

  private static String text(Element parent, String name) {
    NodeList found = parent.getElementsByTagName(name);
    return found.getLength() == 0 ? "" : found.item(0).getTextContent();
  }

  private static Element parse(byte[] xml) throws IOException {
    try {
      DocumentBuilderFactory factory = DocumentBuilderFactory.newInstance();
      factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
      DocumentBuilder parser = factory.newDocumentBuilder();
      parser.setErrorHandler(new DefaultHandler()); // its own one prints to the terminal
      return parser.parse(new ByteArrayInputStream(xml)).getDocumentElement();
    } catch (ParserConfigurationException | SAXException e) {
      throw new IOException("an answer of the store is not the XML that was expected", e);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      send("DELETE", address(name), BodyPublishers.noBody(), EMPTY, null);
    } catch (NoSuchFileException e) {
      // Somebody else did it.
    }
  }

  @Override
  public Path scratch() throws IOException {
    return scratch.folder();
  }

  /** By a {@link Marker}: S3 knows no locks that a crash would end. */
  @Override
  public Closeable lock(Work work) throws IOException {
    Marker set = Marker.set(this, work, System::nanoTime);
    marker = set;
    return () -> {
      marker = null;
      try (set) {
        scratch.close();
      }
    };
  }

  @Override
  public boolean locksAllOut() {
    return false;
  }

  // ---- requests ----

  private URI address(String name) {
    return URI.create(bucket + encoded(prefix + name).replace("%2F", "/"));
  }

  /** As the signature wants it: all but letters, digits and {@code -_.~}. */
  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8)
        .replace("+", "%20")
        .replace("*", "%2A")
        .replace("%7E", "~");
  }

  private byte[] get(URI address, @Nullable Path target) throws IOException {
    return send("GET", address, BodyPublishers.noBody(), EMPTY, target).body();
  }

  /**
   * The answer, which says that it was done.
   *
   * @param target for the body of that answer; null = it is returned
   * @throws NoSuchFileException there is no such object
   */
  private HttpResponse<byte[]> send(
      String method, URI address, BodyPublisher body, String sha256, @Nullable Path target)
      throws IOException {
    String failure = "";
    for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
      Marker held = marker;
      if (held != null) {
        held.requireAlive();
      }
      HttpRequest.Builder request = HttpRequest.newBuilder(address).method(method, body);
      signature.headers(method, address, sha256, Instant.now()).forEach(request::header);
      HttpResponse<byte[]> response = null;
      try {
        response =
            await(
                client.sendAsync(request.build(), answer -> receiver(answer.statusCode(), target)),
                target);
      } catch (ExecutionException | TimeoutException e) {
        failure =
            String.valueOf(e.getCause() == null ? "no answer, or no end of it" : e.getCause());
      } catch (InterruptedException e) {
        throw interrupted();
      }
      if (response != null) {
        int status = response.statusCode();
        if (isDone(status)) {
          return response;
        } else if (status == NOT_FOUND && address.getQuery() == null && !method.equals("PUT")) {
          throw new NoSuchFileException(address.toString());
        }
        failure = reason(status, response.body());
        if (status < SERVER_ERROR && status != TOO_MANY) {
          throw new IOException("%s %s was refused: %s".formatted(method, address, failure));
        }
      }
      pause(attempt);
    }
    throw new IOException(
        "%s %s failed %d times, at last with: %s".formatted(method, address, ATTEMPTS, failure));
  }

  /** For as long as the target grows: the client's own limit ends when an answer begins. */
  private HttpResponse<byte[]> await(Future<HttpResponse<byte[]>> answer, @Nullable Path target)
      throws ExecutionException, TimeoutException, InterruptedException {
    try {
      for (long had = 0; ; ) {
        try {
          return answer.get(patience.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          long has = target == null ? 0 : target.toFile().length();
          if (has <= had) {
            throw e;
          }
          had = has;
        }
      }
    } finally {
      answer.cancel(true); // or it might write into the file of the next attempt
    }
  }

  /** Of an answer that says in XML what is wrong, if it does. */
  private static String reason(int status, byte[] body) {
    try {
      Element error = parse(body);
      return "%d %s: %s".formatted(status, text(error, "Code"), text(error, "Message"));
    } catch (IOException e) {
      return "status " + status;
    }
  }

  private static boolean isDone(int status) {
    return status / 100 == 2;
  }

  private static BodySubscriber<byte[]> receiver(int status, @Nullable Path target) {
    return target != null && isDone(status)
        ? BodySubscribers.mapping(
            BodySubscribers.ofFile(
                target,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE),
            written -> new byte[0])
        : BodySubscribers.ofByteArray();
  }

  private static void pause(int failures) throws IOException {
    try {
      long longest = FIRST_PAUSE_MS << failures;
      Thread.sleep(ThreadLocalRandom.current().nextLong(longest / 2, longest));
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  private static IOException interrupted() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("interrupted");
  }

  @Override
  public String toString() {
    return bucket + prefix;
  }
}
