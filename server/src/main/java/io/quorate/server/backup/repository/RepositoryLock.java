package io.quorate.server.backup.repository;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.server.backup.repository.Repository.Operation;
import io.quorate.server.concurrent.NodeThreads;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A lock on an S3 backup repository that keeps backups and prunes from running concurrently.
 *
 * <p>Each operation writes its own lock object and then checks for conflicting ones, so at least
 * one of two conflicting operations sees the other and aborts. A lock is released when its object
 * is deleted or emptied, and expires if it is not renewed.
 */
final class RepositoryLock implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(RepositoryLock.class);

  static final String PREFIX = "running/";

  /**
   * How long other processes respect a lock after it was last written, by the S3 server's clock.
   */
  static final Duration TTL = Duration.ofMinutes(30);

  /**
   * How long the owner considers its lock valid after writing it. This is shorter than {@link
   * #TTL}, because S3 may accept a request up to 15 minutes after it was signed.
   */
  private static final Duration OWNER_TTL = Duration.ofMinutes(10);

  static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(1);
  private static final byte[] LOCKED_CONTENT = {'\n'};

  private final S3Repository bucket;
  private final String name;
  private final Duration renewalInterval;
  private final LongSupplier nanoTime;
  private final CountDownLatch released = new CountDownLatch(1);
  private final Thread renewer =
      NodeThreads.platform().name("quorate-backup-marker").unstarted(this::renew);

  /**
   * The {@link System#nanoTime} at which the last successful renewal of the lock began. A renewal
   * counts only if it completed before the lock could have expired.
   */
  private volatile long writtenNanos;

  private RepositoryLock(
      S3Repository bucket, String name, Duration renewalInterval, LongSupplier nanoTime) {
    this.bucket = bucket;
    this.name = name;
    this.renewalInterval = renewalInterval;
    this.nanoTime = nanoTime;
    this.writtenNanos = nanoTime.getAsLong();
  }

  /**
   * Acquires a lock, and renews it in the background until it is closed.
   *
   * @throws RepositoryLockedException if an operation of the other kind is in progress
   */
  static RepositoryLock acquire(
      S3Repository bucket, Operation operation, Duration renewalInterval, LongSupplier nanoTime)
      throws IOException {
    var lock =
        new RepositoryLock(
            bucket, namePrefix(operation) + UUID.randomUUID(), renewalInterval, nanoTime);
    try {
      bucket.write(lock.name, LOCKED_CONTENT);
    } catch (InterruptedIOException e) {
      // The SDK also reports an interrupt that arrives after the object was stored.
      lock.close();
      throw e;
    }
    try {
      lock.requireNoConflict(operation);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
    lock.renewer.start();
    return lock;
  }

  private static String namePrefix(Operation operation) {
    return PREFIX + (operation == Operation.BACKUP ? "backup-" : "prune-");
  }

  /**
   * Throws if a backup would overlap with a running prune, or a prune with a running backup. A
   * prune also deletes lock objects that were released or have expired.
   */
  private void requireNoConflict(Operation operation) throws IOException {
    List<S3Repository.ListedObject> all = bucket.listObjects(PREFIX);
    Instant now =
        all.stream()
            .filter(object -> object.name().equals(name))
            .findAny()
            .orElseThrow(() ->
                new IOException(bucket + " does not list " + name + ", which was just written"))
            .written();
    for (S3Repository.ListedObject other : all) {
      Instant expiry = other.written().plus(TTL);
      if (other.sizeBytes() > 0 && expiry.isAfter(now)) {
        if (!other.name().startsWith(namePrefix(operation))) {
          throw new RepositoryLockedException(bucket, other.name(), expiry);
        }
      } else if (operation == Operation.PRUNE
          && other.name().matches(PREFIX + "(backup|prune)-[^/]+")) {
        bucket.delete(other.name());
      }
    }
  }

  private void renew() {
    try {
      while (isAlive() && !released.await(renewalInterval.toNanos(), TimeUnit.NANOSECONDS)) {
        long began = nanoTime.getAsLong();
        try {
          bucket.write(name, LOCKED_CONTENT);
          // Count the renewal only if it finished in time, because other processes may already have
          // treated the lock as expired.
          if (isAlive()) {
            writtenNanos = began;
          }
        } catch (IOException e) {
          LOG.debug("failed to renew lock {}", name, e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isAlive() {
    return nanoTime.getAsLong() - writtenNanos < OWNER_TTL.toNanos();
  }

  /**
   * Throws an {@link IOException} if the lock was not renewed in time, so that other processes may
   * consider it expired.
   */
  void requireAlive() throws IOException {
    if (!isAlive()) {
      throw new IOException(
          "lock %s in %s could not be renewed for %d minutes; try again"
              .formatted(name, bucket, OWNER_TTL.toMinutes()));
    }
  }

  /** Releases the lock, even if the calling thread has been interrupted. */
  @Override
  public void close() {
    // A renewal in flight would recreate the object, and an interrupt cannot recall its request.
    released.countDown();
    Uninterruptibles.joinUninterruptibly(renewer);
    boolean interrupted = Thread.interrupted();
    try {
      try {
        bucket.delete(name);
      } catch (IOException deleteDenied) {
        bucket.write(name, new byte[0]);
      }
    } catch (IOException e) {
      LOG.warn(
          "failed to release lock {} in {}; it remains until it expires: {}",
          name,
          bucket,
          e.getMessage());
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
