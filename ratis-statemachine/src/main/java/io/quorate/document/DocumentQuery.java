package io.quorate.document;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.command.Bytes;
import io.quorate.command.Filter;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.command.TooLargeException;
import io.quorate.command.Values;
import io.quorate.proto.v1.CollectionList;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.QueryDocuments;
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
 * Reads of collections and documents, by the requests of document.proto. All throw {@link
 * InvalidCommandException} for a request that can never be answered, and {@link
 * NoSuchCollectionException}.
 */
public final class DocumentQuery {
  private static final int USUAL_LIMIT = 100;

  /** Heap per vector component in a reply: its floats, and their boxed form for JSON. */
  private static final int COMPONENT_BYTES = 28;

  /** Code points of a text by which documents are ordered. */
  private static final int ORDERED_POINTS = 256;

  private DocumentQuery() {}

  /** Sees documents that match. */
  private interface Visitor {
    /** True to see the next one as well. */
    boolean visit(Bytes id, DocumentRecord document, Fields metadata);
  }

  /** Whether a dropped collection has documents left. */
  public static boolean hasDropped(StateReader state) {
    boolean[] found = {false};
    state.scanPrefix(
        ColumnFamily.DOCUMENT,
        Keyspace.DROPPED,
        (key, value) -> {
          found[0] = true;
          return false;
        });
    return found[0];
  }

  /**
   * The collections from a name on, or one; a request for one that is not there is answered empty.
   */
  public static CollectionList collections(
      StateReader state, ListCollections request, SearchIndex indexes) {
    var list = CollectionList.newBuilder();
    if (!request.getName().isEmpty()) {
      StoredCollection one = StoredCollection.find(state, request.getName());
      return one == null ? list.build() : list.addCollections(one.describe(state, indexes)).build();
    }
    var found = new ArrayList<StoredCollection>();
    state.scan(
        ColumnFamily.DOCUMENT,
        Keyspace.collection(request.getFrom()),
        Keyspace.COLLECTIONS.prefixEnd(),
        (key, value) -> {
          state.retain(4L * value.size());
          found.add(StoredCollection.decode(value.bytes()));
          return found.size() <= Limits.DOCUMENTS;
        });
    for (StoredCollection each : found) {
      if (list.getCollectionsCount() < Limits.DOCUMENTS) {
        list.addCollections(each.describe(state, indexes));
      } else {
        list.setNext(each.options().getName());
      }
    }
    return list.build();
  }

  /** Of the collection with this number; the number itself when there is none. */
  public static String nameOf(StateReader state, long number) {
    String[] name = {Long.toUnsignedString(number)};
    state.scanPrefix(
        ColumnFamily.DOCUMENT,
        Keyspace.COLLECTIONS,
        (key, value) -> {
          StoredCollection each = StoredCollection.decode(value.bytes());
          if (each.number() == number) {
            name[0] = each.options().getName();
          }
          return each.number() != number;
        });
    return name[0];
  }

  static StoredCollection collection(StateReader state, String name) {
    StoredCollection collection = StoredCollection.find(state, name);
    if (collection == null) {
      throw new NoSuchCollectionException(name);
    }
    return collection;
  }

  /** Those that exist, in the order asked for. */
  public static DocumentList get(StateReader state, GetDocuments request) {
    if (request.getIdsCount() > Limits.DOCUMENTS) {
      throw new InvalidCommandException(
          "a read takes at most %d documents; found %d"
              .formatted(Limits.DOCUMENTS, request.getIdsCount()));
    }
    StoredCollection collection = collection(state, request.getCollection());
    var list = DocumentList.newBuilder();
    var size = new ReplySize();
    for (String id : request.getIdsList()) {
      DocumentRecord record = DocumentRecord.find(state, collection.keyOf(id));
      if (record != null) {
        Document document =
            request.getIdsOnly()
                ? idOnly(id, record)
                : full(state, collection, id, record, request.getVectors());
        size.add(document, document);
        if (size.isTooLarge()) {
          throw new TooLargeException(
              "the documents exceed the reply limit of "
                  + ReplySize.LIMITS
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
        for (float number : Similarity.numbers(stored)) {
          document.addVector(number);
        }
      }
    }
    return document.build();
  }

  /**
   * A page of the documents that match.
   *
   * @param pause called now and then; what it throws ends the query
   */
  public static DocumentList query(StateReader state, QueryDocuments request, Runnable pause) {
    int limit = limit(request.getLimit(), USUAL_LIMIT);
    Filter filter = Filter.of(request.getFilter());
    StoredCollection collection = collection(state, request.getCollection());
    Order order = new Order(request.getOrderBy(), request.getDescending());
    ByteString query = fingerprint(collection, request);
    Field after = request.getPage().isEmpty() ? null : page(query, request.getPage());
    List<Field> found =
        order.isOfIds()
            ? first(state, collection, filter, after, limit, pause)
            : first(state, collection, filter, order, after, limit, pause);
    var list = DocumentList.newBuilder();
    var size = new ReplySize();
    for (Field each : found) {
      if (list.getDocumentsCount() == limit || size.isFull()) {
        list.setNextPage(query.concat(found.get(list.getDocumentsCount() - 1).toByteString()));
        break;
      }
      String id = each.getName();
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
    return list.build();
  }

  static int limit(int asked, int usual) {
    if (asked < 0 || asked > Limits.DOCUMENTS) {
      throw new InvalidCommandException(
          "an answer has at most %d documents; asked for %s"
              .formatted(Limits.DOCUMENTS, Integer.toUnsignedString(asked)));
    }
    return asked == 0 ? usual : asked;
  }

  /** What every page of a query begins with. */
  private static ByteString fingerprint(StoredCollection collection, QueryDocuments request) {
    var order =
        QueryDocuments.newBuilder()
            .setCollection(Long.toString(collection.number()))
            .setFilter(request.getFilter())
            .setOrderBy(request.getOrderBy())
            .setDescending(request.getDescending());
    return ByteString.copyFrom(RecordHasher.hash(order.build().toByteArray()).bytes(), 0, 8);
  }

  private static Field page(ByteString query, ByteString page) {
    if (page.startsWith(query)) {
      try {
        return Field.parseFrom(page.substring(query.size()));
      } catch (InvalidProtocolBufferException e) {
        // told below
      }
    }
    throw new InvalidCommandException("this is no page of this query: begin without a page");
  }

  /** One more than the limit, in the order of their ids. */
  private static List<Field> first(
      StateReader state,
      StoredCollection collection,
      Filter filter,
      @Nullable Field after,
      int limit,
      Runnable pause) {
    var found = new ArrayList<Field>();
    visit(
        state,
        collection,
        filter,
        after == null ? Bytes.EMPTY : Bytes.utf8(after.getName() + "\0"),
        pause,
        (id, document, metadata) -> {
          found.add(Field.newBuilder().setName(id.utf8()).build());
          return found.size() <= limit;
        });
    return found;
  }

  /** One more than the limit, in this order. */
  private static List<Field> first(
      StateReader state,
      StoredCollection collection,
      Filter filter,
      Order order,
      @Nullable Field after,
      int limit,
      Runnable pause) {
    var found = new TreeSet<Field>(order);
    visit(
        state,
        collection,
        filter,
        Bytes.EMPTY,
        pause,
        (id, document, metadata) -> {
          Field place = order.place(id.utf8(), metadata);
          if ((after == null || order.compare(place, after) > 0)
              && (found.size() <= limit || order.compare(place, found.last()) < 0)) {
            found.add(place);
            if (found.size() > limit + 1) {
              found.removeLast();
            }
          }
          return true;
        });
    return List.copyOf(found);
  }

  /** Of a document: its id as the name, and what it is ordered by as the value. */
  private record Order(String field, boolean descending) implements Comparator<Field> {
    boolean isOfIds() {
      return field.isEmpty() && !descending;
    }

    Field place(String id, Fields metadata) {
      Field.Builder place = Field.newBuilder().setName(id);
      Value found = field.isEmpty() ? null : Values.find(metadata, field);
      List<Value> values = found == null ? List.of() : Values.each(found);
      if (!values.isEmpty()) {
        place.setValue(shortened(values.getFirst()));
      }
      return place.build();
    }

    private static Value shortened(Value value) {
      String text = value.getText();
      return text.codePointCount(0, text.length()) <= ORDERED_POINTS
          ? value
          : Value.newBuilder()
              .setText(text.substring(0, text.offsetByCodePoints(0, ORDERED_POINTS)))
              .build();
    }

    /**
     * Missing ones first; equal ones by id, which goes the same way for those that have no field.
     */
    @Override
    public int compare(Field one, Field other) {
      int order = Boolean.compare(one.hasValue(), other.hasValue());
      if (order == 0) {
        order = Values.ORDER.compare(one.getValue(), other.getValue());
      }
      int ids = Bytes.utf8(one.getName()).compareTo(Bytes.utf8(other.getName()));
      if (field.isEmpty()) {
        return descending ? -ids : ids;
      }
      return order == 0 ? ids : descending ? -order : order;
    }
  }

  /** Documents that match, in the order of their ids, from this id on. */
  private static void visit(
      StateReader state,
      StoredCollection collection,
      Filter filter,
      Bytes from,
      Runnable pause,
      Visitor visitor) {
    SortedSet<Bytes> indexed = new FieldIndex(collection).find(state, filter);
    Bytes prefix = Keyspace.documents(collection.number());
    if (indexed != null) {
      int seen = 0;
      for (Bytes id : indexed.tailSet(from)) {
        pauseAt(++seen, pause);
        DocumentRecord document = DocumentRecord.find(state, prefix.plus(id));
        if (document != null && !visitIfMatching(state, id, document, filter, visitor)) {
          return;
        }
      }
      return;
    }
    int[] seen = {0};
    state.scan(
        ColumnFamily.DOCUMENT,
        prefix.plus(from),
        prefix.prefixEnd(),
        (key, value) -> {
          pauseAt(++seen[0], pause);
          return visitIfMatching(
              state,
              key.from(prefix.size()),
              DocumentRecord.decode(value.bytes()),
              filter,
              visitor);
        });
  }

  static void pauseAt(int seen, Runnable pause) {
    if (seen % 1024 == 0) {
      pause.run();
    }
  }

  private static boolean visitIfMatching(
      StateReader state, Bytes id, DocumentRecord document, Filter filter, Visitor visitor) {
    Fields metadata = document.fields(state);
    return !filter.matches(metadata) || visitor.visit(id, document, metadata);
  }
}
