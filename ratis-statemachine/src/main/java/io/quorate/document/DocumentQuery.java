package io.quorate.document;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.command.Bytes;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.command.MetadataPaths;
import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.CollectionList;
import io.quorate.proto.v1.CountDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.Value;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Executes the collection and document read requests defined in document.proto. The methods throw
 * {@link InvalidCommandException} if a request is invalid, and {@link NoSuchCollectionException} if
 * the collection does not exist.
 */
public final class DocumentQuery {
  private static final int DEFAULT_LIMIT = 100;
  private static final int COLLECTION_PAGE_BYTES = 1 << 20;

  /**
   * The estimated heap bytes per vector component in a reply, including the boxed copy made for
   * JSON output.
   */
  private static final int COMPONENT_BYTES = 28;

  /** The number of leading code points of a string that are compared when sorting documents. */
  private static final int MAX_SORT_CODE_POINTS = 256;

  private DocumentQuery() {}

  /** Receives the documents that match a filter. */
  private interface Visitor {
    /** Handles one document, and returns true to continue or false to stop. */
    boolean visit(Bytes id, DocumentRecord document, Fields metadata);
  }

  /** Returns whether a dropped collection still has records that must be deleted. */
  public static boolean hasDropped(StateReader state) {
    return hasPrefix(state, Keyspace.DROPPED);
  }

  /** Returns whether any collection exists. */
  public static boolean hasCollections(StateReader state) {
    return hasPrefix(state, Keyspace.COLLECTIONS);
  }

  /** Returns the names of all collections, in order. */
  public static List<String> collectionNames(StateReader state) {
    var names = new ArrayList<String>();
    state.scanPrefix(
        ColumnFamily.DOCUMENT, Keyspace.COLLECTIONS, (key, _) -> names.add(key.from(1).utf8()));
    return names;
  }

  private static boolean hasPrefix(StateReader state, Bytes prefix) {
    boolean[] found = {false};
    state.scanPrefix(
        ColumnFamily.DOCUMENT,
        prefix,
        (key, value) -> {
          found[0] = true;
          return false;
        });
    return found[0];
  }

  /**
   * Lists collections starting at a given name, or looks up a single collection by name. The list
   * is empty if the requested collection does not exist.
   */
  public static CollectionList collections(
      StateReader state, ListCollections request, SearchIndex indexes) {
    var list = CollectionList.newBuilder();
    if (!request.getName().isEmpty()) {
      StoredCollection named = StoredCollection.find(state, request.getName());
      return named == null
          ? list.build()
          : list.addCollections(named.describe(state, indexes)).build();
    }
    long[] bytes = {0};
    state.scan(
        ColumnFamily.DOCUMENT,
        Keyspace.collection(request.getFrom()),
        Keyspace.COLLECTIONS.prefixEnd(),
        (key, value) -> {
          state.retain(4L * value.size());
          StoredCollection collection = StoredCollection.decode(value.bytes());
          if (list.getCollectionsCount() == Limits.DOCUMENTS || bytes[0] > COLLECTION_PAGE_BYTES) {
            list.setNext(collection.options().getName());
            return false;
          }
          bytes[0] += value.size();
          list.addCollections(collection.describe(state, indexes));
          return true;
        });
    return list.build();
  }

  /**
   * Returns the name of the collection with the given number, or the number as a string if there is
   * no such collection.
   */
  public static String nameOf(StateReader state, long number) {
    String[] name = {Long.toUnsignedString(number)};
    state.scanPrefix(
        ColumnFamily.DOCUMENT,
        Keyspace.COLLECTIONS,
        (key, value) -> {
          StoredCollection collection = StoredCollection.decode(value.bytes());
          if (collection.number() == number) {
            name[0] = collection.options().getName();
          }
          return collection.number() != number;
        });
    return name[0];
  }

  /** Visits the documents with IDs in [start, end) with their sizes, without reading vectors. */
  public static void sizes(
      StateReader state,
      StateReader.Scanner scanner,
      String name,
      Bytes start,
      Bytes end,
      StateReader.SizeVisitor visitor) {
    StoredCollection collection = collection(state, name);
    Bytes prefix = Keyspace.documents(collection.number());
    long vectorBytes = (long) Float.BYTES * collection.options().getDimension();
    scanner.scan(
        ColumnFamily.DOCUMENT,
        prefix.concat(start),
        end.isEmpty() ? prefix.prefixEnd() : prefix.concat(end),
        (key, value) -> {
          Bytes id = key.from(prefix.size());
          var header = DocumentRecord.decode(value.head(DocumentRecord.HEADER_BYTES));
          long metadataBytes = (long) value.size() - DocumentRecord.HEADER_BYTES;
          return visitor.visit(
              id, id.size() + metadataBytes + (header.hasVector() ? vectorBytes : 0));
        });
  }

  static StoredCollection collection(StateReader state, String name) {
    StoredCollection collection = StoredCollection.find(state, name);
    if (collection == null) {
      throw new NoSuchCollectionException(name);
    }
    return collection;
  }

  /** Returns the requested documents in request order, omitting those that do not exist. */
  public static DocumentList get(StateReader state, GetDocuments request) {
    if (request.getIdsCount() > Limits.DOCUMENTS) {
      throw new InvalidCommandException(
          "a read may request at most %s documents; found %s"
              .formatted(Limits.DOCUMENTS, request.getIdsCount()));
    }
    StoredCollection collection = collection(state, request.getCollection());
    var list = DocumentList.newBuilder();
    var size = new ReplySizeLimit();
    for (String id : request.getIdsList()) {
      DocumentRecord record = DocumentRecord.find(state, collection.keyOf(id));
      if (record != null) {
        Document document =
            request.getIdsOnly()
                ? idOnly(id, record)
                : full(state, collection, id, record, request.getVectors());
        size.add(document, document);
        if (size.isTooLarge()) {
          throw new ResultTooLargeException(
              "the documents exceed the reply limit of "
                  + ReplySizeLimit.LIMITS
                  + "; request fewer IDs");
        }
        list.addDocuments(document);
      }
    }
    return list.build();
  }

  static Document idOnly(String id, DocumentRecord record) {
    return record
        .describe(id)
        .setVectorOmitted(record.hasVector())
        .setMetadataOmitted(!record.metadata().isEmpty())
        .build();
  }

  static Document full(
      StateReader state,
      StoredCollection collection,
      String id,
      DocumentRecord record,
      boolean vector) {
    state.retain(record.heapBytes());
    Document.Builder document = record.describe(id).setMetadata(record.fields());
    document.setVectorOmitted(!vector && record.hasVector());
    if (vector && record.hasVector()) {
      Bytes stored = state.get(ColumnFamily.VECTOR, collection.vectorKeyOf(id));
      if (stored != null) {
        state.retain((long) COMPONENT_BYTES * collection.options().getDimension());
        for (float number : Similarity.toFloats(stored)) {
          document.addVector(number);
        }
      }
    }
    return document.build();
  }

  /**
   * Returns one page of the documents that match the request's filter.
   *
   * @param pause a callback that is invoked periodically and may throw to cancel the query
   */
  public static ReadReply query(StateReader state, QueryDocuments request, Runnable pause) {
    int limit = limit(request.getLimit(), DEFAULT_LIMIT);
    StoredCollection collection = collection(state, request.getCollection());
    var context = new QueryContext(state, collection, request.getFilter(), pause);
    Order order = new Order(request.getOrderBy(), request.getDescending());
    ByteString query = fingerprint(collection, request);
    Field after = request.getPage().isEmpty() ? null : parsePageToken(query, request.getPage());
    List<Field> found =
        order.isIdOrder()
            ? firstSortKeys(state, collection, context, after, limit, pause)
            : firstSortKeys(state, collection, context, order, after, limit, pause);
    var list = DocumentList.newBuilder();
    var size = new ReplySizeLimit();
    for (Field sortKey : found) {
      if (list.getDocumentsCount() == limit || size.isFull()) {
        list.setNextPage(query.concat(found.get(list.getDocumentsCount() - 1).toByteString()));
        break;
      }
      String id = sortKey.getName();
      DocumentRecord record =
          DocumentRecord.decode(
              Objects.requireNonNull(state.get(ColumnFamily.DOCUMENT, collection.keyOf(id))));
      Document document =
          request.getIdsOnly()
              ? idOnly(id, record)
              : full(state, collection, id, record, request.getVectors());
      size.add(document, document);
      list.addDocuments(document);
    }
    return reply(context, request.getExplain()).setDocuments(list).build();
  }

  private static ReadReply.Builder reply(QueryContext context, boolean explain) {
    var reply = ReadReply.newBuilder();
    return explain ? reply.setExplanation(context.explain()) : reply;
  }

  /**
   * Counts the documents that match the request's filter.
   *
   * @param pause a callback that is invoked periodically and may throw to cancel the query
   */
  public static ReadReply count(StateReader state, CountDocuments request, Runnable pause) {
    StoredCollection collection = collection(state, request.getCollection());
    var context = new QueryContext(state, collection, request.getFilter(), pause);
    if (request.getFilter().getFieldsCount() == 0) {
      context.setPlan("stored document count");
      return reply(context, request.getExplain()).setCount(collection.documents(state)).build();
    }
    long[] count = {0};
    visit(
        state,
        collection,
        context,
        Bytes.EMPTY,
        pause,
        (id, document, metadata) -> {
          count[0]++;
          return true;
        });
    return reply(context, request.getExplain()).setCount(count[0]).build();
  }

  static int limit(int requested, int defaultLimit) {
    if (requested < 0 || requested > Limits.DOCUMENTS) {
      throw new InvalidCommandException(
          "limit must be at most %s documents; found %s"
              .formatted(Limits.DOCUMENTS, Integer.toUnsignedString(requested)));
    }
    return requested == 0 ? defaultLimit : requested;
  }

  /**
   * Returns a fingerprint of the query. Every page token starts with this fingerprint, so that a
   * token cannot be used with a different query.
   */
  private static ByteString fingerprint(StoredCollection collection, QueryDocuments request) {
    var order =
        QueryDocuments.newBuilder()
            .setCollection(Long.toString(collection.number()))
            .setFilter(request.getFilter())
            .setOrderBy(request.getOrderBy())
            .setDescending(request.getDescending());
    return ByteString.copyFrom(RecordHasher.hash(order.build().toByteArray()).bytes(), 0, 8);
  }

  private static Field parsePageToken(ByteString query, ByteString page) {
    if (page.startsWith(query)) {
      try {
        return Field.parseFrom(page.substring(query.size()));
      } catch (InvalidProtocolBufferException e) {
        // A malformed token falls through to the "page token is not valid" error.
      }
    }
    throw new InvalidCommandException(
        "page token is not valid for this query; restart the query without a page token");
  }

  /**
   * Returns the sort keys of up to {@code limit + 1} matching documents in ID order. The extra key
   * shows that another page exists.
   */
  private static List<Field> firstSortKeys(
      StateReader state,
      StoredCollection collection,
      QueryContext context,
      @Nullable Field after,
      int limit,
      Runnable pause) {
    var found = new ArrayList<Field>();
    visit(
        state,
        collection,
        context,
        after == null ? Bytes.EMPTY : Bytes.utf8(after.getName() + "\0"),
        pause,
        (id, document, metadata) -> {
          found.add(Field.newBuilder().setName(id.utf8()).build());
          return found.size() <= limit;
        });
    return found;
  }

  /**
   * Returns the sort keys of up to {@code limit + 1} matching documents in the given order. The
   * extra key shows that another page exists.
   */
  private static List<Field> firstSortKeys(
      StateReader state,
      StoredCollection collection,
      QueryContext context,
      Order order,
      @Nullable Field after,
      int limit,
      Runnable pause) {
    var found = new TreeSet<Field>(order);
    visit(
        state,
        collection,
        context,
        Bytes.EMPTY,
        pause,
        (id, document, metadata) -> {
          Field sortKey = order.sortKey(id.utf8(), metadata);
          if ((after == null || order.compare(sortKey, after) > 0)
              && (found.size() <= limit || order.compare(sortKey, found.last()) < 0)) {
            found.add(sortKey);
            if (found.size() > limit + 1) {
              found.removeLast();
            }
          }
          return true;
        });
    return List.copyOf(found);
  }

  /**
   * The sort order of a query. It compares sort keys, which are represented as a {@link Field} with
   * the document ID as its name and the value of the sort field as its value.
   */
  private record Order(String field, boolean descending) implements Comparator<Field> {
    boolean isIdOrder() {
      return field.isEmpty() && !descending;
    }

    Field sortKey(String id, Fields metadata) {
      Field.Builder sortKey = Field.newBuilder().setName(id);
      List<Value> values = new MetadataPaths(metadata).scalars(field);
      if (!values.isEmpty()) {
        sortKey.setValue(truncated(MetadataValueOrder.comparable(values.getFirst())));
      }
      return sortKey.build();
    }

    private static Value truncated(Value value) {
      String text = value.getText();
      return text.codePointCount(0, text.length()) <= MAX_SORT_CODE_POINTS
          ? value
          : Value.newBuilder()
              .setText(text.substring(0, text.offsetByCodePoints(0, MAX_SORT_CODE_POINTS)))
              .build();
    }

    /**
     * Compares two sort keys. A missing value is lower than any other, and ties are broken by
     * ascending ID. If the query has no sort field, IDs are compared in the requested direction.
     */
    @Override
    public int compare(Field left, Field right) {
      int order = Boolean.compare(left.hasValue(), right.hasValue());
      if (order == 0) {
        order = MetadataValueOrder.ORDER.compare(left.getValue(), right.getValue());
      }
      int ids = Bytes.utf8(left.getName()).compareTo(Bytes.utf8(right.getName()));
      if (field.isEmpty()) {
        return descending ? -ids : ids;
      }
      return order == 0 ? ids : descending ? -order : order;
    }
  }

  /** Visits the documents that match the filter in ID order, starting at the given ID. */
  private static void visit(
      StateReader state,
      StoredCollection collection,
      QueryContext context,
      Bytes from,
      Runnable pause,
      Visitor visitor) {
    SortedSet<Bytes> indexed = new FieldIndex(collection).find(context);
    Bytes prefix = Keyspace.documents(collection.number());
    if (indexed != null) {
      int visited = 0;
      for (Bytes id : indexed.tailSet(from)) {
        pausePeriodically(++visited, pause);
        DocumentRecord document = DocumentRecord.find(state, prefix.concat(id));
        if (document != null && !visitIfMatching(state, id, document, context, visitor)) {
          return;
        }
      }
      return;
    }
    context.setPlan("collection scan");
    int[] visited = {0};
    state.scan(
        ColumnFamily.DOCUMENT,
        prefix.concat(from),
        prefix.prefixEnd(),
        (key, value) -> {
          pausePeriodically(++visited[0], pause);
          return visitIfMatching(
              state,
              key.from(prefix.size()),
              DocumentRecord.decode(value.bytes()),
              context,
              visitor);
        });
  }

  static void pausePeriodically(int visited, Runnable pause) {
    if (visited % 1024 == 0) {
      pause.run();
    }
  }

  private static boolean visitIfMatching(
      StateReader state, Bytes id, DocumentRecord document, QueryContext context, Visitor visitor) {
    context.countDocument();
    Fields metadata = document.fields(state);
    return !context.filter.matches(metadata) || visitor.visit(id, document, metadata);
  }
}
