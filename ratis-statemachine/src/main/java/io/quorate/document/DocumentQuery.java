package io.quorate.document;

import com.google.protobuf.ByteString;
import io.quorate.command.Bytes;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.CollectionList;
import io.quorate.proto.v1.CountDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadReply;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;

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

  /** Limits the position in a page token, which every scan of a plan copies. */
  private static final int MAX_SORT_KEY_BYTES = 2048;

  private DocumentQuery() {}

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

  static boolean hasPrefix(StateReader state, Bytes prefix) {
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
        Keyspace.collection(request.getPage()),
        Keyspace.COLLECTIONS.prefixEnd(),
        (key, value) -> {
          state.retain(4L * value.size());
          StoredCollection collection = StoredCollection.decode(value.bytes());
          if (list.getCollectionsCount() == Limits.DOCUMENTS || bytes[0] > COLLECTION_PAGE_BYTES) {
            list.setNextPage(collection.options().getName());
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
    ByteString query = fingerprint(collection, request);
    SortKey after = request.getPage().isEmpty() ? null : parsePageToken(query, request.getPage());
    // One more match than the limit shows that another page exists.
    var found = new PageCollector(context, request, after, limit + 1).collect();
    var list = DocumentList.newBuilder();
    var size = new ReplySizeLimit();
    for (var match : found.entrySet()) {
      SortKey key = match.getKey();
      if (list.getDocumentsCount() == limit || size.isFull()) {
        list.setNextPage(pageToken(query, found.headMap(key).lastKey()));
        break;
      }
      String id = key.id().utf8();
      DocumentRecord record = match.getValue().orElseGet(() -> collection.record(state, key.id()));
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
    context.setPlan(() -> "stored document count");
    long count =
        context.isFiltered ? new IndexLookup(context).count() : collection.documents(state);
    return reply(context, request.getExplain()).setCount(count).build();
  }

  static int limit(int requested, int defaultLimit) {
    int limit = requested == 0 ? defaultLimit : requested;
    Limits.check("limit", limit, 1, Limits.DOCUMENTS);
    return limit;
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

  private static ByteString pageToken(ByteString query, SortKey last) {
    return query.concat(last.id().concat(SortKey.AFTER_IDS).concat(last.value()).toByteString());
  }

  private static SortKey parsePageToken(ByteString query, ByteString page) {
    Bytes key = page.startsWith(query) ? Bytes.copyOf(page.substring(query.size())) : Bytes.EMPTY;
    for (int i = 1; i < key.size() && key.size() <= MAX_SORT_KEY_BYTES; i++) {
      if (key.array()[i] == SortKey.AFTER_IDS.array()[0]) {
        return new SortKey(key.from(i + 1), key.head(i));
      }
    }
    throw new InvalidCommandException(
        "page token is not valid for this query, or its collection or alias has changed; restart"
            + " the query without a page token");
  }

  static void pausePeriodically(int visited, Runnable pause) {
    if (visited % 1024 == 0) {
      pause.run();
    }
  }
}
