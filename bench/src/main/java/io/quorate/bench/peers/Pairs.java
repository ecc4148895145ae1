package io.quorate.bench.peers;

import io.quorate.bench.peers.Result.Compared;
import io.quorate.bench.peers.Result.Failed;
import io.quorate.bench.peers.Result.NotOffered;
import io.quorate.bench.turns.Row;
import io.quorate.bench.turns.Say;
import io.quorate.bench.turns.Store;
import io.quorate.bench.turns.Turns;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One cluster of Quorate, and one peer after the other: two are measured in turns while nothing
 * else runs.
 */
final class Pairs implements AutoCloseable {
  private final Options options;
  private final ReplicationMode mode;
  private final QuoratePeer quorate;
  private final Map<String, String> versions;
  private boolean started;

  /** With the last peer. */
  private @Nullable Turns last;

  /** {@code versions} is told what ran. */
  Pairs(Options options, ReplicationMode mode, Map<String, String> versions) {
    this.options = options;
    this.mode = mode;
    this.quorate = new QuoratePeer(options.compilers(), mode);
    this.versions = versions;
  }

  /** All rows; their data is in {@code folder}. */
  List<Result> compare(Peer peer, Path folder) throws IOException, InterruptedException {
    // Some libraries look for their classes there, and the threads that they start inherit it.
    Thread.currentThread().setContextClassLoader(peer.getClass().getClassLoader());
    try (peer) {
      if (!peer.replicate(mode)) {
        return options.rows().stream()
            .<Result>map(row -> new NotOffered(peer.name(), mode, row))
            .toList();
      }
      if (!started) start(quorate, folder);
      started = true;
      try {
        start(peer, folder);
      } catch (IOException | RuntimeException | AssertionError e) {
        return failed(options, mode, peer.name(), "it could not be started: " + e);
      }
      var results = new ArrayList<Result>();
      var turns = last == null ? new Turns(quorate, peer, options.lengths()) : last.beside(peer);
      last = turns;
      for (var row : options.rows()) results.add(compare(turns, peer, row));
      return List.copyOf(results);
    }
  }

  private void start(Store store, Path folder) throws IOException, InterruptedException {
    Turns.start(store, folder);
    versions.put(store.name(), store.version());
  }

  /** No row of it, said where nobody overlooks it. */
  static List<Result> failed(Options options, ReplicationMode mode, String peer, String why) {
    Say.loudly("%s IS LEFT OUT: %s", peer, why);
    return options.rows().stream().<Result>map(row -> new Failed(peer, mode, row, why)).toList();
  }

  private Result compare(Turns turns, Peer peer, Row row) throws InterruptedException {
    var meaning = peer.meaning(row);
    if (meaning.isEmpty()) return new NotOffered(peer.name(), mode, row);
    var term = quorate.term();
    var measured = turns.measure(row);
    var failure = measured.failure();
    return failure == null
        ? new Compared(
            peer.name(),
            mode,
            row,
            meaning.get(),
            measured.first(),
            measured.second(),
            quorate.term() - term)
        : new Failed(peer.name(), mode, row, failure);
  }

  @Override
  public void close() {
    quorate.close();
  }
}
