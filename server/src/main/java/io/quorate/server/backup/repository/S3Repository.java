package io.quorate.server.backup.repository;

import com.google.common.base.Throwables;
import com.google.common.collect.Comparators;
import com.google.common.io.ByteSource;
import com.google.common.io.Closer;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.NoSuchUploadException;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * A backup repository under one prefix of an S3 bucket. Requires permission to list, get and put
 * objects; only pruning deletes them.
 *
 * <p>An upload is atomic, so no rename is needed. Transient failures are retried by the client that
 * {@link S3Clients} configures. Thread-safe.
 */
public final class S3Repository implements Repository {
  static final String SCHEME = "s3://";

  private static final int NOT_FOUND = 404;

  /** The maximum number of parts that S3 allows in one multipart upload. */
  private static final int MAX_PARTS = 10_000;

  /**
   * The time limit for one attempt to list one page. Every operation starts with a listing, so this
   * limit determines how soon a server that does not respond is reported.
   */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(20);

  private final S3Client client;
  private final String bucket;
  private final String prefix;
  private final Uploads uploads;
  private final ScratchDirectory scratch = new ScratchDirectory();

  /**
   * The lock that keeps backups and prunes from overlapping, or null if this instance does not hold
   * it.
   */
  private volatile @Nullable RepositoryLock heldLock;

  /**
   * An object in a bucket listing.
   *
   * @param written its modification time, by the server's clock
   */
  record ListedObject(String name, long sizeBytes, Instant written) {}

  /**
   * Settings for uploads.
   *
   * @param partBytes the part size for multipart uploads, which are used for larger files; S3
   *     requires at least 5 MiB
   * @param partTimeout the time limit for one attempt to upload one part, needed because a blocked
   *     socket write has no timeout of its own. The upload as a whole has no time limit.
   */
  record Uploads(long partBytes, Duration partTimeout) {
    static final Uploads DEFAULT = new Uploads(8 << 20, Duration.ofMinutes(5));
    static final Uploads SHORT = new Uploads(8 << 20, Duration.ofSeconds(20));
  }

  /**
   * Creates a repository without contacting the server.
   *
   * @param location {@code s3://BUCKET/PREFIX}. It is not parsed as a URI: every character after
   *     the bucket, including {@code #}, {@code ?} and {@code %}, belongs to the prefix.
   * @throws IllegalArgumentException if the location names no bucket
   */
  S3Repository(String location, S3Client client, Uploads uploads) {
    String[] parts = location.substring(SCHEME.length()).split("/+", 2);
    if (!parts[0].matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
      throw new IllegalArgumentException(
          "\"%s\" has no valid bucket name; use s3://BUCKET/PREFIX".formatted(location));
    }
    String path = parts.length == 1 ? "" : parts[1];
    this.bucket = parts[0];
    this.prefix = path.isEmpty() || path.endsWith("/") ? path : path + "/";
    this.client = client;
    this.uploads = uploads;
  }

  /** Opens {@code s3://BUCKET/PREFIX} with this process's AWS configuration. */
  public static S3Repository of(String location) {
    return new S3Repository(location, S3Clients.shared(), Uploads.DEFAULT);
  }

  /**
   * Opens a repository like {@link #of}, for small objects and a caller that retries. A request to
   * a server that does not respond fails within seconds.
   */
  public static S3Repository withShortTimeouts(String location) {
    return new S3Repository(location, S3Clients.sharedWithShortTimeouts(), Uploads.SHORT);
  }

  @Override
  public void put(String name, Path file) throws IOException {
    ByteSource content = com.google.common.io.Files.asByteSource(file.toFile());
    if (content.size() <= uploads.partBytes()) {
      putObject(name, content);
    } else {
      putParts(name, content);
    }
    // The file has been uploaded, so delete the local copy now to free disk space.
    Files.delete(file);
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    putObject(name, ByteSource.wrap(content));
  }

  private void putObject(String name, ByteSource content) throws IOException {
    String md5 = md5(content);
    try (Closer streams = Closer.create()) {
      RequestBody body = body(content, streams);
      call(
          "upload " + name,
          () ->
              client.putObject(
                  put ->
                      put.bucket(bucket)
                          .key(prefix + name)
                          .contentMD5(md5)
                          .overrideConfiguration(this::limitUpload),
                  body));
    }
  }

  private void putParts(String name, ByteSource content) throws IOException {
    String key = prefix + name;
    long size = content.size();
    long partBytes = Math.max(uploads.partBytes(), Math.ceilDiv(size, MAX_PARTS));
    String id =
        call("upload " + name, () -> client.createMultipartUpload(r -> r.bucket(bucket).key(key)))
            .uploadId();
    try {
      List<CompletedPart> parts = new ArrayList<>();
      for (long offset = 0; offset < size; offset += partBytes) {
        parts.add(putPart(name, id, parts.size() + 1, content.slice(offset, partBytes)));
      }
      call("upload " + name, () -> complete(key, id, parts));
    } catch (IOException e) {
      try {
        client.abortMultipartUpload(abort -> abort.bucket(bucket).key(key).uploadId(id));
      } catch (SdkException notAborted) {
        e.addSuppressed(notAborted);
      }
      throw e;
    }
  }

  private CompletedPart putPart(String name, String id, int number, ByteSource content)
      throws IOException {
    String md5 = md5(content);
    try (Closer streams = Closer.create()) {
      RequestBody body = body(content, streams);
      String tag =
          call(
                  "upload part %d of %s".formatted(number, name),
                  () ->
                      client.uploadPart(
                          part ->
                              part.bucket(bucket)
                                  .key(prefix + name)
                                  .uploadId(id)
                                  .partNumber(number)
                                  .contentMD5(md5)
                                  .overrideConfiguration(this::limitUpload),
                          body))
              .eTag();
      return CompletedPart.builder().partNumber(number).eTag(tag).build();
    }
  }

  private Object complete(String key, String id, List<CompletedPart> parts) {
    try {
      return client.completeMultipartUpload(complete ->
          complete
              .bucket(bucket)
              .key(key)
              .uploadId(id)
              .multipartUpload(upload -> upload.parts(parts))
              .overrideConfiguration(this::requireLock));
    } catch (AwsServiceException e) {
      if (!(e instanceof NoSuchUploadException) && e.statusCode() != NOT_FOUND) {
        throw e;
      }
      // If the response to CompleteMultipartUpload was lost, most servers reject the retry even
      // though the upload succeeded, so check whether the object exists.
      return client.headObject(head -> head.bucket(bucket).key(key));
    }
  }

  /**
   * Computes the Content-MD5 header. S3 Object Lock requires a checksum, and this is the only one
   * that every server supports.
   */
  private static String md5(ByteSource content) throws IOException {
    try (InputStream in = content.openStream()) {
      return Md5Utils.md5AsBase64(in);
    }
  }

  private static RequestBody body(ByteSource content, Closer streams) throws IOException {
    return RequestBody.fromContentProvider(
        () -> {
          try {
            return streams.register(content.openStream());
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        content.size(),
        "application/octet-stream");
  }

  /** Lists the name, because some policies answer a request for a missing object with 403. */
  @Override
  public boolean contains(String name) throws IOException {
    return list(name).containsKey(name);
  }

  @Override
  public byte[] read(String name) throws IOException {
    return download(name, () -> client.getObjectAsBytes(object(name)).asByteArrayUnsafe());
  }

  @Override
  public void get(String name, Path target) throws IOException {
    download(name, () -> client.getObject(object(name), target));
  }

  private GetObjectRequest object(String name) {
    return GetObjectRequest.builder().bucket(bucket).key(prefix + name).build();
  }

  private <T> T download(String name, Supplier<T> request) throws IOException {
    try {
      return call("download " + name, request);
    } catch (IOException e) {
      throw isNotFound(e) ? new NoSuchFileException(this + name) : e;
    }
  }

  @Override
  public Optional<Path> file(String name) {
    return Optional.empty();
  }

  @Override
  public SortedMap<String, Long> list(String start) throws IOException {
    SortedMap<String, Long> sizes = new TreeMap<>();
    listObjects(start).forEach(object -> sizes.put(object.name(), object.sizeBytes()));
    return sizes;
  }

  @Override
  public List<String> directories(String start) throws IOException {
    return call(
        "list objects",
        () ->
            client
                .listObjectsV2Paginator(list ->
                    list.bucket(bucket)
                        .prefix(prefix + start)
                        .delimiter("/")
                        .overrideConfiguration(this::limitListing))
                .commonPrefixes()
                .stream()
                .map(CommonPrefix::prefix)
                .map(name -> name.substring(prefix.length()))
                .distinct()
                .toList());
  }

  /** Lists the objects whose names begin with {@code start}, in the server's order. */
  List<ListedObject> listObjects(String start) throws IOException {
    return call(
        "list objects",
        () ->
            client
                .listObjectsV2Paginator(list ->
                    list.bucket(bucket)
                        .prefix(prefix + start)
                        .overrideConfiguration(this::limitListing))
                .contents()
                .stream()
                .map(object ->
                    new ListedObject(
                        object.key().substring(prefix.length()),
                        object.size(),
                        object.lastModified()))
                .toList());
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      call(
          "delete " + name,
          () ->
              client.deleteObject(delete ->
                  delete
                      .bucket(bucket)
                      .key(prefix + name)
                      .overrideConfiguration(this::requireLock)));
    } catch (IOException e) {
      if (!isNotFound(e)) {
        throw e;
      }
    }
  }

  @Override
  public Path scratch() throws IOException {
    return scratch.directory();
  }

  /**
   * Acquires a {@link RepositoryLock}, which expires unless it is renewed. S3 has no lock that is
   * released automatically when a process crashes.
   */
  @Override
  public Closeable lock(Operation operation) throws IOException {
    RepositoryLock acquired =
        RepositoryLock.acquire(this, operation, RepositoryLock.RENEWAL_INTERVAL, System::nanoTime);
    heldLock = acquired;
    return () -> {
      heldLock = null;
      try (acquired) {
        scratch.close();
      }
    };
  }

  private void limitListing(AwsRequestOverrideConfiguration.Builder request) {
    request.apiCallAttemptTimeout(Comparators.min(LIST_TIMEOUT, uploads.partTimeout()));
  }

  private void limitUpload(AwsRequestOverrideConfiguration.Builder request) {
    requireLock(request.apiCallAttemptTimeout(uploads.partTimeout()));
  }

  /**
   * Adds a check to an S3 write request that fails the request if the repository lock may have
   * expired. The check runs before every attempt, including retries.
   */
  private void requireLock(AwsRequestOverrideConfiguration.Builder request) {
    Runnable check =
        () -> {
          RepositoryLock held = heldLock;
          try {
            if (held != null) {
              held.requireAlive();
            }
          } catch (IOException e) {
            throw NonRetryableException.create(e.getMessage(), e);
          }
        };
    request.putExecutionAttribute(S3Clients.BEFORE_ATTEMPT, check);
  }

  /** Runs a request, and translates its failure into a message that says what to do. */
  private <T> T call(String action, Supplier<T> request) throws IOException {
    try {
      return request.get();
    } catch (AbortedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } catch (SdkException | UncheckedIOException e) {
      throw new IOException("cannot %s in %s: %s".formatted(action, this, explain(e)), e);
    }
  }

  private String explain(RuntimeException failure) {
    if (failure instanceof AwsServiceException response && response.awsErrorDetails() != null) {
      return explain(response.statusCode(), response.awsErrorDetails());
    }
    String cause = String.valueOf(Throwables.getRootCause(failure).getMessage());
    if (S3Clients.isRejectedCertificate(failure)) {
      return "the server's certificate was rejected (%s); if a private CA issued it, set AWS_CA_BUNDLE to the CA's PEM file"
          .formatted(cause);
    } else if (cause.startsWith("Unable to load credentials")) {
      return "no AWS credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY,"
          + " select a profile with AWS_PROFILE, or attach an IAM role";
    } else if (failure instanceof ApiCallAttemptTimeoutException
        || Throwables.getRootCause(failure) instanceof SocketTimeoutException) {
      return "the request timed out; check the S3 server, its endpoint URL and the network";
    }
    String message = failure instanceof SdkException sdk ? sdk.rawMessage() : cause;
    return Objects.requireNonNullElse(message, cause);
  }

  private String explain(int status, AwsErrorDetails error) {
    String code = error.errorCode();
    if (code == null) {
      return "HTTP status " + status;
    }
    String message = "%d %s: %s".formatted(status, code, error.errorMessage());
    return switch (code) {
      case "AuthorizationHeaderMalformed", "PermanentRedirect", "InvalidRegion" ->
          "%s; the request was signed for region %s, so set AWS_REGION to the bucket's region"
              .formatted(message, client.serviceClientConfiguration().region());
      case "NoSuchBucket" -> message + "; create the bucket first";
      default -> message;
    };
  }

  private static boolean isNotFound(IOException failure) {
    return failure.getCause() instanceof AwsServiceException response
        && response.statusCode() == NOT_FOUND;
  }

  @Override
  public String toString() {
    return SCHEME + bucket + "/" + prefix;
  }
}
