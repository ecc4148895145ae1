package io.quorate.server.backup;

import io.quorate.server.config.NodeConfig;
import io.quorate.server.link.BackupSource;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a backup of this node when the newest one of its cluster is old enough. Every node does so,
 * and they need not agree: each waits a little longer than the one before it, the leader longest,
 * and then finds that there is a new one.
 */
public final class BackupSchedule implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackupSchedule.class);
  private static final Duration LONGEST_LOOK = Duration.ofMinutes(1);
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(10);
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(10);

  private final NodeConfig.Backup config;
  private final Supplier<Optional<Turn>> turns;
  private final Instant start = Instant.now();
  private final Thread thread;

  /** Only touched by the thread. */
  private @Nullable Backups backups;

  /**
   * What this node can do.
   *
   * @param rank how many others come before it
   */
  public record Turn(BackupRun.Source source, int rank) {}

  /**
   * A schedule that runs until it is closed.
   *
   * @param turns empty while this node has no state to copy
   */
  public BackupSchedule(NodeConfig.Backup config, Supplier<Optional<Turn>> turns) {
    this.config = config;
    this.turns = turns;
    this.thread = Thread.ofPlatform().daemon().name("quorate-backup").start(this::run);
  }

  /** Its place among the members, by name; the leader has enough to do and comes last. */
  public static int rank(String node, String leader, List<String> members) {
    return node.equals(leader)
        ? members.size()
        : (int)
            members.stream()
                .filter(other -> !other.equals(leader) && other.compareTo(node) < 0)
                .count();
  }

  private void run() {
    Duration look = shorter(config.every().dividedBy(20), LONGEST_LOOK);
    Duration pause = look;
    try {
      while (true) {
        Thread.sleep(pause);
        // What has failed costs a node a checkpoint each time, and mostly fails again.
        pause = isWell() ? look : shorter(pause.multipliedBy(2), config.every());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** False when a backup was due and has failed. */
  private boolean isWell() throws InterruptedException {
    try {
      Optional<Turn> turn = turns.get();
      if (turn.isPresent()) {
        look(turn.get());
      }
      return true;
    } catch (PlaceInUseException e) {
      LOG.debug("another node was faster", e);
      return true;
    } catch (IOException | RuntimeException e) {
      LOG.warn("the backup in {} has failed: {}", config.to(), String.valueOf(e.getMessage()));
      return false;
    }
  }

  private void look(Turn turn) throws IOException, InterruptedException {
    Backups backups = backups();
    if (!backups.place().isBegun()) {
      throw new IOException(
          "nobody has ever made a backup there. Is the disk mounted? If so, begin by hand: quorate"
              + " backup create "
              + config.to());
    }
    if (Instant.now().isBefore(due(backups, turn))) {
      return;
    }
    BackupRun.Made made;
    try (var source = new BackupSource()) {
      made = new BackupRun(backups, source).run(turn.source());
      LOG.info(
          "made backup {} in {}: {} bytes, of which {} are new there",
          made.backup().id(),
          config.to(),
          made.backup().sizeBytes(),
          made.copiedBytes());
    }
    report();
    if (config.keep() > 0) {
      List<String> unreadable = backups.prune(config.keep(), false, made.backup()).unreadable();
      if (!unreadable.isEmpty()) {
        LOG.warn(
            "{} has backups that cannot be read with this node's key: {}. While they are there, no"
                + " files are deleted: quorate backup prune",
            config.to(),
            String.join(", ", unreadable));
      }
    }
  }

  private Backups backups() throws IOException {
    if (backups == null) {
      @Nullable Path keyFile = config.keyFile().isEmpty() ? null : Path.of(config.keyFile());
      backups = Backups.at(config.to(), keyFile, Progress.NONE);
    }
    return backups;
  }

  private Instant due(Backups backups, Turn turn) throws IOException {
    Duration wait = shorter(config.every().dividedBy(20), LONGEST_WAIT).multipliedBy(turn.rank());
    return backups.list().stream()
        .filter(Backups.Listed::isWhole)
        .map(Backups.Listed::backup)
        .filter(backup -> backup != null && backup.groupId().equals(turn.source().groupId()))
        .filter(backup -> !backup.time().isAfter(Instant.now())) // by a clock that is ahead
        .map(backup -> backup.time().plus(config.every()))
        .max(Instant::compareTo)
        .orElse(start)
        .plus(wait);
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  /** Whoever is there notices when the calls stop. */
  private void report() throws InterruptedException {
    if (config.reportUrl().isEmpty()) {
      return;
    }
    try (HttpClient client = HttpClient.newBuilder().connectTimeout(REPORT_TIMEOUT).build()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(config.reportUrl())).timeout(REPORT_TIMEOUT).build();
      int status = client.send(request, BodyHandlers.discarding()).statusCode();
      if (status >= 400) {
        LOG.warn("backup.report_url answered {} to the report of a backup", status);
      }
    } catch (IOException e) {
      LOG.warn("a backup was made, and backup.report_url could not be told: {}", e.toString());
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
