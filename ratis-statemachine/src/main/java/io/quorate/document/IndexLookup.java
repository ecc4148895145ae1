package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.MetadataPaths;
import io.quorate.proto.v1.Fields;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds all candidates of a filter, for a count or a search. The plans compete by counting their
 * index entries, so that only the winner's documents are read. Not thread-safe.
 */
final class IndexLookup {
  /** The number of index entries beyond which a search is faster if it filters its own hits. */
  private static final int MAX_SEARCH_ENTRIES = 20_000;

  private static final int MAX_COUNTED_IDS = 10_000;

  /** Documents with several keys that a count has read, and need not read again. */
  private final SortedSet<Bytes> counted = new TreeSet<>();

  private final QueryContext context;
  private final QueryPlanner planner;
  private final @Nullable QueryPlan plan;

  /** The winner's ranges by their start, trimmed so that they do not overlap. */
  private final TreeMap<Bytes, IndexRange> ranges = new TreeMap<>();

  IndexLookup(QueryContext context) {
    this.context = context;
    this.planner = new QueryPlanner(context, range -> new QueryPlan.Scan(context, range));
    this.plan = planner.plan(context.filter);
  }

  /** Returns the IDs of all candidates, or null if no index narrows a search enough. */
  @Nullable SortedSet<Bytes> searchCandidates() {
    if (!choose(MAX_SEARCH_ENTRIES)) {
      return null;
    }
    var ids = new TreeSet<Bytes>();
    visit((_, id) -> {
      context.state.retain(DecodedSizeEstimator.OBJECT_BYTES + id.size());
      ids.add(id);
    });
    return ids;
  }

  /** Returns whether to {@link #visit} the candidates instead of scanning the collection. */
  boolean isFasterThanScan() {
    return plan != null
        && choose(context.collection.documents(context.state) / QueryPlan.DOCUMENT_COST);
  }

  /** Visits the index keys and IDs of the candidates. A document may have several keys. */
  void visit(BiConsumer<Bytes, Bytes> visitor) {
    for (IndexRange range : ranges.values()) {
      range.scan(
          context.state,
          false,
          (key, id) -> {
            context.countIndexEntry();
            visitor.accept(key, id.bytes());
            return true;
          });
    }
  }

  /** Counts the matching documents in bounded memory. */
  long count() {
    if (plan != null && planner.isExact() && choose(Long.MAX_VALUE)) {
      return plan.entries();
    }
    long[] count = {0};
    if (isFasterThanScan()) {
      List<String> fields = ranges.values().stream().map(IndexRange::field).distinct().toList();
      visit((key, id) -> count[0] += isNewMatch(fields, key, id) ? 1 : 0);
    } else {
      context.setPlan(() -> "collection scan");
      context.state.scanPrefix(
          ColumnFamily.DOCUMENT,
          Keyspace.documents(context.collection.number()),
          (_, value) -> {
            count[0] += context.matches(DocumentRecord.decode(value.bytes())) ? 1 : 0;
            return true;
          });
    }
    return count[0];
  }

  /** Returns true for exactly one key of each matching document. */
  private boolean isNewMatch(List<String> fields, Bytes key, Bytes id) {
    if (counted.contains(id)) {
      return false;
    }
    context.countDocument();
    Fields metadata = context.collection.record(context.state, id).fields(context.state);
    var index = new FieldIndex(context.collection);
    var paths = new MetadataPaths(metadata);
    List<Bytes> keys =
        fields.stream()
            .flatMap(field -> index.keys(index.position(field), id, paths).stream())
            .filter(this::contains)
            .toList();
    if (keys.size() > 1 && counted.size() < MAX_COUNTED_IDS) {
      context.state.retain(DecodedSizeEstimator.OBJECT_BYTES + id.size());
      counted.add(id);
    }
    return key.equals(Collections.min(keys)) && context.filter.matches(metadata);
  }

  private boolean contains(Bytes key) {
    var floor = ranges.floorEntry(key);
    return floor != null && key.compareTo(floor.getValue().end()) < 0;
  }

  private boolean choose(long maxEntries) {
    if (plan == null || !plan.run(QueryPlan.FIRST_TURN, maxEntries)) {
      return false;
    }
    context.setPlan(plan::describe);
    Bytes covered = Bytes.EMPTY;
    for (var scan : plan.scans().sorted(Comparator.comparing(it -> it.range.start())).toList()) {
      IndexRange rest = scan.range.from(covered);
      if (scan.entries() > 0 && !rest.isEmpty()) {
        ranges.put(rest.start(), rest);
        covered = rest.end();
      }
    }
    return true;
  }
}
