package io.quorate.server.fuzz;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.quorate.change.ChangeRecord;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.Limits;
import io.quorate.document.Alias;
import io.quorate.document.SearchIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.ListChanges;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.RequestId;
import io.quorate.session.IdempotencyTable;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Applies one log to three engines, which must agree: one keeps running, one is reopened at random,
 * and one is replaced by snapshots of the first. As in a cluster, the first applies the proposed
 * entries, and the others decode them.
 */
final class Replicas implements AutoCloseable {
  private static final StoreOptions WITHOUT_CACHES =
      new StoreOptions(4 << 20, 16 << 20, 1 << 20, 0, 0, 64 << 20, 64, 1);

  private record Logged(long term, long index, Bytes entry, List<AppliedCommand> results) {}

  private final Path directory;
  private final SplittableRandom random;

  /** The entries that the reopened engine would have to replay after a crash. */
  private final List<Logged> log = new ArrayList<>();

  final Engine running;
  private Engine reopened;
  private Engine restored;
  private long checkedChanges;

  Replicas(Path directory, SplittableRandom random) {
    this.directory = directory;
    this.random = random;
    running = Engine.open(directory.resolve("running"), StoreOptions.DEFAULT);
    running.loadHeaders();
    reopened = Engine.open(directory.resolve("reopened"), WITHOUT_CACHES);
    restored = Engine.open(directory.resolve("restored"), StoreOptions.DEFAULT);
  }

  List<AppliedCommand> apply(long term, Entry entry, byte[] encoded) {
    long index = Math.max(0, running.applied().index()) + 1;
    var logged = new Logged(term, index, Bytes.wrap(encoded), running.apply(term, index, entry));
    log.add(logged);
    follow(reopened, logged);
    follow(restored, logged);
    checkAgreement();
    readNewChanges();
    if (random.nextInt(80) == 0) {
      reopen();
    }
    if (random.nextInt(250) == 0) {
      restore();
    }
    return logged.results;
  }

  private static void follow(Engine engine, Logged logged) {
    var results = engine.apply(logged.term, logged.index, EntryCodec.decode(logged.entry.array()));
    for (int i = 0; i < results.size(); i++) {
      assertEquals(logged.results.get(i), results.get(i), "result " + i);
    }
  }

  private void reopen() {
    if (random.nextBoolean()) {
      reopened.flush();
    }
    reopened.close();
    reopened = Engine.open(directory.resolve("reopened"), WITHOUT_CACHES);
    log.removeIf(logged -> logged.index <= reopened.applied().index());
    log.forEach(logged -> follow(reopened, logged));
  }

  private void restore() {
    Path snapshot = directory.resolve("snapshot");
    restored.close();
    new StateDirectory(directory.resolve("restored")).install(running.checkpoint(snapshot));
    StateDirectory.delete(snapshot);
    restored = Engine.open(directory.resolve("restored"), StoreOptions.DEFAULT);
    if (random.nextBoolean()) {
      restored.loadHeaders();
    }
  }

  /** Compares the digests, and the values in memory from which the leader proposes commands. */
  private void checkAgreement() {
    assertEquals(summary(running), summary(reopened), "the reopened engine");
    assertEquals(summary(running), summary(restored), "the restored engine");
  }

  private static List<?> summary(Engine engine) {
    return List.of(
        engine.digest(),
        engine.revision(),
        engine.operations(),
        engine.nextKeyExpiryMs(),
        engine.nextLeaseExpiryMs(),
        engine.nextSessionExpiryMs(),
        engine.nextIdempotencyExpiryMs(),
        engine.hasDropped(),
        engine.hasIndexTasks(),
        engine.settings(),
        engine.authPolicy());
  }

  /** Reads the changes as watches, search indexes and rollbacks do, before they are trimmed. */
  private void readNewChanges() {
    try (StateView view = running.view()) {
      var _ = view.changeSummaries(checkedChanges + 1, Integer.MAX_VALUE);
      var _ = view.changes(ListChanges.newBuilder().setFrom(checkedChanges + 1).build());
      while (checkedChanges < view.operations()) {
        List<ChangeRecord> page = view.changes(checkedChanges + 1, Integer.MAX_VALUE);
        checkedChanges = page.isEmpty() ? view.operations() : page.getLast().counter();
      }
    }
  }

  /** Compares all stored records, including those outside the digest, and reads each of them. */
  void checkRecords(References references, Set<Long> sessions, Set<RequestId> idempotencyKeys) {
    for (ColumnFamily family : ColumnFamily.values()) {
      List<String> expected = records(running, family);
      assertEquals(expected, records(reopened, family), family + " of the reopened engine");
      assertEquals(expected, records(restored, family), family + " of the restored engine");
    }
    try (StateView view = reopened.view()) {
      assertTrue(view.scrub().isClean(), "the records do not match the digest");
      var _ = view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, Long.MAX_VALUE, true);
      view.leases(0, Integer.MAX_VALUE)
          .forEach(lease -> view.leaseKeys(lease.leaseId(), Integer.MAX_VALUE, Long.MAX_VALUE));
      readDocuments(view);
      checkAliases(view);
      for (long session : sessions) {
        long last = view.session(session).isPresent() ? references.lastSequence(session) : 0;
        for (long sequence = Math.max(1, last - 50); sequence <= last; sequence++) {
          var _ = view.recordedResult(session, sequence);
        }
      }
      idempotencyKeys.forEach(id -> view.read(state -> IdempotencyTable.recorded(state, id, 0)));
    }
  }

  /** Checks that the alias records, the collections and the engines' lookups agree. */
  private void checkAliases(StateView view) {
    var stored = new HashMap<String, Alias>();
    var _ =
        view.read(state -> {
          Alias.load(state, stored);
          return stored;
        });
    var listed = new HashMap<String, String>();
    var all = view.collections(ListCollections.getDefaultInstance(), SearchIndex.NONE);
    for (var collection : all.getCollectionsList()) {
      assertFalse(stored.containsKey(collection.getName()), "a name is also an alias");
      collection.getAliasesList().forEach(it -> assertNull(listed.put(it, collection.getName())));
    }
    assertEquals(listed, Maps.transformValues(stored, Alias::collection));
    for (Engine engine : List.of(running, reopened, restored)) {
      for (String name : Sets.union(stored.keySet(), Set.of("a0", "a1", "a2"))) {
        assertEquals(Optional.ofNullable(stored.get(name)), engine.alias(name), name);
      }
    }
  }

  private static void readDocuments(StateView view) {
    var all = view.collections(ListCollections.getDefaultInstance(), SearchIndex.NONE);
    for (var collection : all.getCollectionsList()) {
      var query = QueryDocuments.newBuilder().setCollection(collection.getName()).setVectors(true);
      do {
        query.setPage(view.query(query.build(), () -> {}).getDocuments().getNextPage());
      } while (!query.getPage().isEmpty());
    }
  }

  static List<String> records(Engine engine, ColumnFamily family) {
    var records = new ArrayList<String>();
    try (StateView view = engine.view()) {
      // Trimmed changes are removed from the disk at different times.
      Bytes start =
          family == ColumnFamily.CHANGE ? Keyspace.change(view.firstChange()) : Bytes.EMPTY;
      return view.read(state -> {
        state.scan(
            family,
            start,
            Bytes.EMPTY,
            (key, value) -> {
              // The engine holds a thousand keys in memory when it expires or deletes records.
              assertTrue(key.size() < 2 * Limits.KEY_BYTES, "a key has " + key.size());
              return records.add(key.head(40) + "=" + Arrays.hashCode(value.bytes().array()));
            });
        return records;
      });
    }
  }

  @Override
  public void close() {
    running.close();
    reopened.close();
    restored.close();
    StateDirectory.delete(directory);
  }
}
