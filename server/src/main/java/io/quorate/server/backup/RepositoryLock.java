package io.quorate.server.backup;

import io.quorate.server.backup.Repository.Work;
import io.quorate.server.concurrent.NodeThreads;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An object in a bucket that says that a backup or a prune is at work there. Each writes its own
 * marker and then looks for one of the other kind, so at least one of two sees the other and gives
 * up. A marker ends when it is deleted, emptied, or not renewed.
 */
final class RepositoryLock implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(RepositoryLock.class);

  static final String FOLDER = "running/";

  /** How long others respect it after it was written, by the clock of the bucket. */
  static final Duration LIFE = Duration.ofMinutes(30);

  /** How long its owner relies on it. The rest is for requests on their way: S3 allows 15 min. */
  private static final Duration TRUSTED = Duration.ofMinutes(10);

  private static final Duration RENEWAL = Duration.ofMinutes(1);
  private static final byte[] AT_WORK = {'\n'};

  private final S3Repository bucket;
  private final String name;
  private final LongSupplier nanoTime;
  private final Thread renewer =
      NodeThreads.platform().name("quorate-backup-marker").unstarted(this::renew);

  /** When the last write of it began that ended in time. */
  private volatile long writtenNanos;

  private RepositoryLock(S3Repository bucket, String name, LongSupplier nanoTime) {
    this.bucket = bucket;
    this.name = name;
    this.nanoTime = nanoTime;
    this.writtenNanos = nanoTime.getAsLong();
  }

  /**
   * Writes one, and renews it until it is closed.
   *
   * @throws RepositoryLockedException work of the other kind is under way
   */
  static RepositoryLock set(S3Repository bucket, Work work, LongSupplier nanoTime)
      throws IOException {
    var marker = new RepositoryLock(bucket, start(work) + UUID.randomUUID(), nanoTime);
    bucket.write(marker.name, AT_WORK);
    try {
      marker.requireNoOther(work);
    } catch (IOException | RuntimeException e) {
      marker.close();
      throw e;
    }
    marker.renewer.start();
    return marker;
  }

  private static String start(Work work) {
    return FOLDER + (work == Work.BACKUP ? "backup-" : "prune-");
  }

  /** A prune also deletes the markers that have ended. */
  private void requireNoOther(Work work) throws IOException {
    List<S3Repository.Stored> all = bucket.stored(FOLDER);
    Instant now =
        all.stream()
            .filter(each -> each.name().equals(name))
            .findAny()
            .orElseThrow(
                () -> new IOException(bucket + " does not list " + name + ", just written"))
            .written();
    for (S3Repository.Stored other : all) {
      Instant end = other.written().plus(LIFE);
      if (other.sizeBytes() > 0 && end.isAfter(now)) {
        if (!other.name().startsWith(start(work))) {
          throw new RepositoryLockedException(bucket, other.name(), end);
        }
      } else if (work == Work.PRUNE && other.name().matches(FOLDER + "(backup|prune)-[^/]+")) {
        bucket.delete(other.name());
      }
    }
  }

  private void renew() {
    try {
      while (isAlive()) {
        Thread.sleep(RENEWAL);
        long began = nanoTime.getAsLong();
        try {
          bucket.write(name, AT_WORK);
          if (isAlive()) { // else somebody may have passed it over meanwhile
            writtenNanos = began;
          }
        } catch (IOException e) {
          LOG.debug("{} was not renewed", name, e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isAlive() {
    return nanoTime.getAsLong() - writtenNanos < TRUSTED.toNanos();
  }

  /** Fails when others may have taken it for ended. */
  void requireAlive() throws IOException {
    if (!isAlive()) {
      throw new IOException(
          "%s in %s could not be renewed for %d minutes; try again"
              .formatted(name, bucket, TRUSTED.toMinutes()));
    }
  }

  @Override
  public void close() {
    renewer.interrupt();
    try {
      try {
        bucket.delete(name);
      } catch (IOException withoutTheRight) {
        bucket.write(name, new byte[0]);
      }
    } catch (IOException e) {
      LOG.warn("{} stays in {} until it runs out: {}", name, bucket, e.getMessage());
    }
  }
}
