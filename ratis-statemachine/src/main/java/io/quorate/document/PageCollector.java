package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.MetadataPaths;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first matching documents after a position in a query's order. All competing scans add
 * to the same page, so each one profits from the matches of the others. Not thread-safe.
 */
final class PageCollector {
  /** The total size of the records that are kept, so that they need not be read again. */
  private static final int MAX_KEPT_BYTES = 1 << 20;

  /** The heap that unordered scans may use to put off reading documents until they have won. */
  private static final int MAX_PENDING_BYTES = 512 << 10;

  /** The number of equal values after which a backward scan reads the rest of them forward. */
  private static final int MAX_BACKWARD_TIES = 8;

  /** The number of documents read at once. It is small because each may take a megabyte. */
  private static final int READ_BATCH_SIZE = 8;

  private final QueryContext context;
  private final StateReader state;
  private final String orderBy;
  private final boolean descending;
  private final @Nullable SortKey after;
  private final int size;
  private final Comparator<SortKey> order;
  private final TreeMap<SortKey, Optional<DocumentRecord>> page;
  private final QueryPlanner planner;
  private final Bytes documents;

  /** A range with every document, in the query's order if possible. */
  private final IndexRange all;

  private long keptBytes;
  private long pendingBytes;

  PageCollector(QueryContext context, QueryDocuments request, @Nullable SortKey after, int size) {
    this.context = context;
    this.state = context.state;
    this.orderBy = request.getOrderBy();
    this.descending = request.getDescending();
    this.after = after;
    this.size = size;
    Comparator<SortKey> first =
        Comparator.comparing(orderBy.isEmpty() ? SortKey::id : SortKey::value);
    this.order = (descending ? first.reversed() : first).thenComparing(SortKey::id);
    this.page = new TreeMap<>(order);
    this.documents = Keyspace.documents(context.collection.number());
    var index = new FieldIndex(context.collection);
    this.all = index.isUsable(orderBy) ? index.mainSection(orderBy) : IndexRange.all("", documents);
    this.planner = new QueryPlanner(context, this::newScan);
  }

  /** Returns the matches in order, with the records that were kept. */
  NavigableMap<SortKey, Optional<DocumentRecord>> collect() {
    QueryPlan lookup = planner.plan(context.filter);
    QueryPlan plan =
        lookup == null
            ? newScan(all)
            : lookup.isOrdered() ? lookup : new QueryPlan.Race(List.of(lookup, newScan(all)));
    // The lookup and the full scan each get a whole turn.
    plan.run(2 * QueryPlan.FIRST_TURN, Long.MAX_VALUE);
    String direction = descending ? ", backward" : "";
    context.setPlan(() -> plan.describe() + (plan.isOrdered() ? direction : ", then sort"));
    return page;
  }

  private QueryPlan newScan(IndexRange range) {
    boolean isOrdered =
        orderBy.isEmpty()
            ? range.isInIdOrder()
            : range.field().equals(orderBy) && range.prefix().equals(all.prefix());
    return isOrdered ? new OrderedScan(range) : new UnorderedScan(range);
  }

  private boolean isPastPage(SortKey key) {
    return page.size() == size && order.compare(key, page.lastKey()) >= 0;
  }

  private boolean isWanted(SortKey key) {
    return (after == null || order.compare(key, after) > 0)
        && !isPastPage(key)
        && !page.containsKey(key);
  }

  /**
   * Adds a document to the page if it belongs there, and returns the work that this took.
   *
   * @param known the sort key, if it is known without reading the document
   */
  private int offer(IndexRange source, Bytes id, @Nullable SortKey known, DocumentRecord record) {
    context.countDocument();
    boolean isMatch = !context.isFiltered || (planner.isExact() && !source.equals(all));
    Fields metadata = isMatch && known != null ? Fields.getDefaultInstance() : record.fields(state);
    if (isMatch || context.filter.matches(metadata)) {
      SortKey key =
          known != null
              ? known
              : new SortKey(SortKey.encodeFirst(new MetadataPaths(metadata).scalars(orderBy)), id);
      if (isWanted(key)) {
        add(key, record);
      }
    }
    return QueryPlan.DOCUMENT_COST;
  }

  private void add(SortKey key, DocumentRecord record) {
    int bytes = record.metadata().size();
    keptBytes += bytes;
    if (keptBytes <= MAX_KEPT_BYTES) {
      state.retain(bytes);
      page.put(key, Optional.of(record));
    } else {
      state.reserveTransient(bytes);
      page.put(key, Optional.empty());
    }
    if (page.size() > size) {
      page.pollLastEntry();
    }
  }

  /** Reads a range to its end, because any of its documents may come first. */
  private final class UnorderedScan extends QueryPlan.Scan {
    private final List<Bytes> pending = new ArrayList<>();

    UnorderedScan(IndexRange range) {
      super(context, range);
    }

    @Override
    boolean visit(Bytes key, StateReader.Value value) {
      if (range.field().isEmpty()) {
        credit -=
            offer(range, key.from(documents.size()), null, DocumentRecord.decode(value.bytes()));
      } else {
        countEntry();
        pending.add(value.bytes());
        pendingBytes += DecodedSizeEstimator.OBJECT_BYTES + pending.getLast().size();
      }
      return true;
    }

    @Override
    boolean resume() {
      boolean atEnd = super.resume();
      state.reserveTransient(pendingBytes);
      if (atEnd || pendingBytes > MAX_PENDING_BYTES) {
        pending.sort(descending ? Comparator.reverseOrder() : Comparator.naturalOrder());
        var batch = new ArrayList<Bytes>();
        for (Bytes id : pending) {
          pendingBytes -= DecodedSizeEstimator.OBJECT_BYTES + id.size();
          if (!orderBy.isEmpty() || isWanted(new SortKey(Bytes.EMPTY, id))) {
            batch.add(id);
          }
          if (batch.size() == READ_BATCH_SIZE) {
            drain(batch);
          }
        }
        drain(batch);
        pending.clear();
      }
      return atEnd;
    }

    private void drain(List<Bytes> ids) {
      List<@Nullable Bytes> stored =
          state.getAll(ColumnFamily.DOCUMENT, ids.stream().map(documents::concat).toList());
      for (int i = 0; i < ids.size(); i++) {
        Bytes id = ids.get(i);
        var record = DocumentRecord.decode(Objects.requireNonNull(stored.get(i)));
        credit -= offer(range, id, orderBy.isEmpty() ? new SortKey(Bytes.EMPTY, id) : null, record);
      }
      ids.clear();
    }
  }

  /**
   * Reads a range from the start of the page to its end. Ties are ordered by ascending ID even in a
   * descending order, so a backward scan turns around for a value that many documents share.
   */
  private final class OrderedScan extends QueryPlan.Scan {
    /** The keys to be read in descending order, once {@code forward} is empty. */
    private IndexRange backward;

    private Bytes lastValue = Bytes.EMPTY;
    private int ties;
    private boolean reachedEndOfPage;

    OrderedScan(IndexRange range) {
      super(context, range);
      forward = descending ? range.none() : range;
      backward = descending ? range : range.none();
      if (after != null && orderBy.isEmpty()) {
        Bytes position = range.start().concat(after.id());
        forward = forward.after(position);
        backward = backward.before(position);
      } else if (after != null) {
        readForward(after.value());
        forward = forward.after(range.prefix().concat(after.value()).concat(after.id()));
      }
    }

    /** Makes a descending scan continue with the keys of a value, in ascending order. */
    private void readForward(Bytes value) {
      if (descending) {
        forward = backward.equalTo(value);
        backward = backward.before(range.prefix().concat(value));
        ties = 0;
      }
    }

    @Override
    boolean resume() {
      if (forward.isEmpty()) {
        backward = backward.scan(state, true, (key, value) -> visit(key, value) && credit > 0);
      } else {
        super.resume();
      }
      if (ties == MAX_BACKWARD_TIES) {
        readForward(lastValue);
      }
      return reachedEndOfPage || (forward.isEmpty() && backward.isEmpty());
    }

    @Override
    boolean visit(Bytes key, StateReader.Value value) {
      boolean isDocument = range.field().isEmpty();
      if (!isDocument) {
        countEntry();
      }
      Bytes suffix = key.from(range.prefix().size());
      Bytes id = isDocument ? suffix : value.bytes();
      var position =
          new SortKey(suffix.head(orderBy.isEmpty() ? 0 : suffix.size() - id.size()), id);
      if (isWanted(position)) {
        var record =
            isDocument
                ? DocumentRecord.decode(value.bytes())
                : context.collection.record(state, id);
        credit -= offer(range, id, position, record);
      }
      if (forward.isEmpty() && !orderBy.isEmpty()) {
        ties = position.value().equals(lastValue) ? ties + 1 : 1;
        lastValue = position.value();
        // The unread documents with this value have lower IDs, so they come before this one.
        position = new SortKey(lastValue, Bytes.EMPTY);
      }
      reachedEndOfPage = isPastPage(position);
      return !reachedEndOfPage && ties < MAX_BACKWARD_TIES;
    }

    @Override
    public boolean isOrdered() {
      return true;
    }
  }
}
