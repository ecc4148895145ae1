package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.Filter;
import io.quorate.command.MetadataValueOrder;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.document.SearchIndex;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Compare.TargetCase;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.Relation;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.Value;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applies random document writes, and compares the results of writes and reads with an in-memory
 * model.
 */
class DocumentModelTest {
  private static final List<String> NAMES = List.of("a", "b", "c");

  private record Documents(Collection options, TreeMap<String, Document> byId) {}

  private final TreeMap<String, Documents> model = new TreeMap<>();

  private Random random = new Random();
  private long index;
  private long revision;

  @Test
  void documentOperationsMatchTheModel(@TempDir Path directory) {
    int[] run = {0};
    Seeds.check(
        3,
        seededRandom -> {
          random = seededRandom;
          model.clear();
          Path state = directory.resolve("run" + run[0]);
          Path replayDirectory = directory.resolve("again" + run[0]++);
          var log = new ArrayList<Entry>();
          String root;
          try (Engine engine = Engine.open(state, StoreOptions.SMALL)) {
            for (index = 1; index < 250; index++) {
              Entry entry = EntryCodec.decode(EntryCodec.encode(entry()));
              log.add(entry);
              List<AppliedCommand> found = engine.apply(1, index, entry);
              for (int i = 0; i < found.size(); i++) {
                Operation operation = entry.commands().get(i).operation();
                // RevisionTest and ModelTest check how revisions are assigned.
                revision = found.get(i).result().getRevision();
                assertEquals(
                    normalize(execute(operation)),
                    normalize(found.get(i).result()),
                    operation::toString);
              }
              if (index % 25 == 0) {
                compare(engine);
              }
            }
            while (engine.hasDropped()) {
              engine.apply(1, index++, entry(List.of(new Command.DeleteDropped(50))));
            }
            compare(engine);
            root = engine.digest().root();
          }
          replay(replayDirectory, log, root);
        });
  }

  private static void replay(Path directory, List<Entry> log, String root) {
    try (Engine engine = Engine.open(directory, StoreOptions.SMALL)) {
      for (int i = 0; i < log.size(); i++) {
        engine.apply(1, i + 1L, log.get(i));
      }
      for (long next = log.size() + 1L; engine.hasDropped(); next++) {
        engine.apply(1, next, entry(List.of(new Command.DeleteDropped(50))));
      }
      assertEquals(root, engine.digest().root());
    }
  }

  private static Entry entry(List<Command> commands) {
    return new Entry(1_000, 0, commands.stream().map(ProposedCommand::of).toList());
  }

  private Entry entry() {
    var commands = new ArrayList<Command>();
    for (int i = 1 + random.nextInt(6); i > 0; i--) {
      commands.add(command());
    }
    return entry(commands);
  }

  private Command command() {
    return switch (random.nextInt(24)) {
      case 0, 1, 2 -> TestOperations.createCollection(options(name()));
      case 3 -> TestOperations.dropCollection(name());
      case 4 -> new Command.DeleteDropped(1 + random.nextInt(8));
      case 5, 6, 7, 8 -> delete(precondition());
      case 9, 10, 11, 12 -> transaction();
      default -> put(precondition());
    };
  }

  private String name() {
    return NAMES.get(random.nextInt(NAMES.size()));
  }

  private Collection options(String name) {
    return Collection.newBuilder()
        .setName(name)
        .setDimension(random.nextInt(4) == 0 ? 0 : 3)
        .setMetricValue(random.nextInt(3))
        .addAllIndexes(List.of("n", "t").subList(0, random.nextInt(3)))
        .build();
  }

  private ClientOperation put(Precondition precondition) {
    var documents = new TreeMap<String, Document>();
    for (int i = 1 + random.nextInt(4); i > 0; i--) {
      String id = id();
      var document = Document.newBuilder().setId(id).setMetadata(metadata());
      for (int j = random.nextInt(5) == 0 ? 0 : 3; j > 0; j--) {
        document.addVector(random.nextInt(20) == 0 ? 0 : random.nextInt(9) - 4);
      }
      documents.put(id, document.build());
    }
    var batch = new ArrayList<>(documents.values());
    // Sometimes repeat a document ID, which is allowed in a put without a precondition.
    if (precondition.equals(TestOperations.NONE) && random.nextInt(4) == 0) {
      batch.add(batch.getFirst().toBuilder().setId(batch.getLast().getId()).build());
    }
    return TestOperations.putDocuments(name(), batch, precondition);
  }

  private ClientOperation delete(Precondition precondition) {
    return TestOperations.deleteDocuments(
        name(),
        List.of("x" + id(), id()),
        precondition,
        random.nextBoolean() ? Fields.getDefaultInstance() : filter(2));
  }

  private String id() {
    return "d" + random.nextInt(40);
  }

  private Precondition precondition() {
    return switch (random.nextInt(12)) {
      case 0 -> TestOperations.ABSENT;
      case 1 -> TestOperations.ifVersion(1 + random.nextInt(3));
      default -> TestOperations.NONE;
    };
  }

  private ClientOperation transaction() {
    var target = random.nextBoolean() ? TargetCase.VERSION : TargetCase.EXISTS;
    var compare =
        TestOperations.compare(
            name(),
            Bytes.utf8(id()),
            target,
            List.of(Relation.values()).get(random.nextInt(4)),
            random.nextInt(2),
            null);
    return TestOperations.transaction(
        List.of(compare),
        List.of(
            put(TestOperations.NONE),
            TestOperations.put(Bytes.utf8("key"), Bytes.EMPTY),
            delete(TestOperations.NONE)),
        List.of(delete(TestOperations.NONE)));
  }

  private Fields metadata() {
    var fields = Fields.newBuilder();
    for (String name : List.of("t", "n", "other")) {
      if (random.nextInt(5) > 0) {
        Value value = value();
        if (random.nextInt(6) == 0) {
          var list = Value.newBuilder();
          list.getListBuilder().addValues(value).addValues(value());
          value = list.build();
        }
        fields.addFields(Field.newBuilder().setName(name).setValue(value));
      }
    }
    return fields.build();
  }

  private Value value() {
    return switch (random.nextInt(8)) {
      case 0 -> Value.getDefaultInstance();
      case 1 -> Value.newBuilder().setBoolean(random.nextBoolean()).build();
      case 2, 3 -> Value.newBuilder().setInteger(random.nextInt(5) - 2).build();
      case 4 -> Value.newBuilder().setNumber((random.nextInt(9) - 4) / 2.0).build();
      default ->
          Value.newBuilder()
              .setText(List.of("", "a", "a\0", "a\0b", "ab", "é", "b").get(random.nextInt(7)))
              .build();
    };
  }

  private Fields filter(int levels) {
    var filter = Fields.newBuilder();
    for (int i = 1 + random.nextInt(2); i > 0; i--) {
      if (levels > 0 && random.nextInt(4) == 0) {
        var parts = Value.newBuilder();
        parts.getListBuilder().addValues(object(filter(levels - 1)));
        parts.getListBuilder().addValues(object(filter(levels - 1)));
        filter.addFields(
            random.nextBoolean()
                ? field("$not", object(filter(levels - 1)))
                : field(random.nextBoolean() ? "$or" : "$and", parts.build()));
      } else {
        String name = List.of("t", "n", "other").get(random.nextInt(3));
        String operator =
            List.of("$eq", "$ne", "$gt", "$gte", "$lt", "$lte", "$in", "$nin", "$all", "$exists")
                .get(random.nextInt(10));
        Value operand = value();
        if (operator.equals("$exists")) {
          operand = Value.newBuilder().setBoolean(random.nextBoolean()).build();
        } else if (List.of("$in", "$nin", "$all").contains(operator)) {
          var list = Value.newBuilder();
          list.getListBuilder().addValues(operand).addValues(value());
          operand = list.build();
        }
        filter.addFields(
            field(name, object(Fields.newBuilder().addFields(field(operator, operand)).build())));
      }
    }
    var byName = new TreeMap<String, Field>();
    filter.getFieldsList().forEach(each -> byName.put(each.getName(), each));
    return Fields.newBuilder().addAllFields(byName.values()).build();
  }

  private static Field field(String name, Value value) {
    return Field.newBuilder().setName(name).setValue(value).build();
  }

  private static Value object(Fields fields) {
    return Value.newBuilder().setObject(fields).build();
  }

  // ---- Model of the expected behavior

  private OperationResult execute(Operation operation) {
    return switch (operation.getKindCase()) {
      case CREATE_COLLECTION -> {
        Collection options = operation.getCreateCollection().getCollection();
        if (model.containsKey(options.getName())) {
          yield rejected(ErrorCode.ALREADY_EXISTS);
        }
        Collection created =
            options.toBuilder().setCreateRevision(revision).setRevision(revision).build();
        model.put(options.getName(), new Documents(created, new TreeMap<>()));
        yield TestResults.collection(created);
      }
      case DROP_COLLECTION -> {
        Documents removed = model.remove(operation.getDropCollection().getName());
        if (removed == null) {
          yield rejected(ErrorCode.NOT_FOUND);
        }
        yield TestResults.collection(described(removed));
      }
      case PUT_DOCUMENTS -> put(operation.getPutDocuments());
      case DELETE_DOCUMENTS -> delete(operation.getDeleteDocuments());
      case TRANSACTION -> transact(operation.getTransaction());
      default -> Results.DONE;
    };
  }

  private void changed(Documents documents) {
    Collection options = documents.options.toBuilder().setDataRevision(revision).build();
    model.put(options.getName(), new Documents(options, documents.byId));
  }

  private static Collection described(Documents documents) {
    return documents.options.toBuilder().setDocuments(documents.byId.size()).build();
  }

  private OperationResult put(PutDocuments put) {
    Documents collection = model.get(put.getCollection());
    if (collection == null) {
      return rejected(ErrorCode.NOT_FOUND);
    }
    for (Document document : put.getDocumentsList()) {
      boolean isZero = document.getVectorList().stream().allMatch(number -> number == 0);
      if (document.getVectorCount() > 0
          && (collection.options.getDimension() == 0
              || (isZero && collection.options.getMetric() == DistanceMetric.COSINE))) {
        return rejected(ErrorCode.INVALID_ARGUMENT);
      }
    }
    if (!put.getDocumentsList().stream()
        .allMatch(each -> isSatisfied(put.getPrecondition(), collection.byId.get(each.getId())))) {
      return rejected(ErrorCode.PRECONDITION_FAILED);
    }
    var versions = new ArrayList<Long>();
    for (Document document : put.getDocumentsList()) {
      Document old = collection.byId.get(document.getId());
      Document written =
          document.toBuilder()
              .setVersion(old == null ? 1 : old.getVersion() + 1)
              .setRevision(revision)
              .setCreateRevision(old == null ? revision : old.getCreateRevision())
              .build();
      collection.byId.put(document.getId(), written);
      versions.add(written.getVersion());
      changed(collection);
    }
    return TestResults.putDocuments(versions);
  }

  private OperationResult delete(DeleteDocuments delete) {
    Documents collection = model.get(delete.getCollection());
    if (collection == null) {
      return rejected(ErrorCode.NOT_FOUND);
    }
    if (!delete.getIdsList().stream()
        .allMatch(id -> isSatisfied(delete.getPrecondition(), collection.byId.get(id)))) {
      return rejected(ErrorCode.PRECONDITION_FAILED);
    }
    int deleted = 0;
    for (String id : delete.getIdsList()) {
      Document old = collection.byId.get(id);
      if (old != null && Filter.of(delete.getFilter()).matches(old.getMetadata())) {
        collection.byId.remove(id);
        deleted++;
        changed(collection);
      }
    }
    return TestResults.deleteDocuments(deleted);
  }

  private OperationResult transact(Transaction transaction) {
    var onDocument = transaction.getCompares(0).getDocument();
    Compare compare = onDocument.getCompare();
    Documents collection = model.get(onDocument.getCollection());
    Document found =
        collection == null ? null : collection.byId.get(compare.getKey().toStringUtf8());
    long version = found == null ? 0 : found.getVersion();
    int order =
        compare.hasExists()
            ? Boolean.compare(found != null, compare.getExists())
            : Long.compare(version, compare.getVersion());
    boolean succeeded =
        switch (compare.getRelation()) {
          case EQUAL -> order == 0;
          case NOT_EQUAL -> order != 0;
          case LESS -> order < 0;
          case GREATER -> order > 0;
          case UNRECOGNIZED -> throw new IllegalArgumentException();
        };
    var before = new TreeMap<String, Documents>();
    model.forEach((name, documents) ->
        before.put(name, new Documents(documents.options, new TreeMap<>(documents.byId))));
    var results = new ArrayList<OperationResult>();
    for (Operation step : OperationInfo.branch(transaction, succeeded)) {
      OperationResult result = execute(step);
      if (result.hasRejected()) {
        model.clear();
        model.putAll(before);
        return result;
      }
      results.add(result);
    }
    return TestResults.transaction(succeeded, results);
  }

  private static boolean isSatisfied(Precondition precondition, @Nullable Document old) {
    return precondition.equals(TestOperations.NONE)
        || (precondition.getAbsent()
            ? old == null
            : old != null && old.getVersion() == precondition.getVersion());
  }

  private static OperationResult rejected(ErrorCode reason) {
    return Results.rejected(reason, "");
  }

  private static OperationResult normalize(OperationResult result) {
    if (result.hasRejected()) {
      return rejected(result.getRejected().getCode());
    }
    var transaction = result.getTransaction();
    return result.hasTransaction()
        ? TestResults.transaction(
            transaction.getSucceeded(),
            transaction.getResultsList().stream()
                .map(each -> each.hasPut() ? Results.DONE : each)
                .toList())
        : TestResults.withoutRevision(result);
  }

  // ---- Verification of reads

  private void compare(Engine engine) {
    try (StateView view = engine.view()) {
      assertTrue(view.scrub().isClean(), () -> "digest: " + view.scrub());
      assertEquals(
          model.values().stream().map(DocumentModelTest::described).toList(),
          view.collections(ListCollections.getDefaultInstance(), SearchIndex.NONE)
              .getCollectionsList());
      for (Documents documents : model.values()) {
        for (int i = 0; i < 10; i++) {
          query(view, documents);
          if (documents.options.getDimension() > 0) {
            search(view, documents);
          }
        }
      }
    }
  }

  private void query(StateView view, Documents documents) {
    var request =
        QueryDocuments.newBuilder()
            .setCollection(documents.options.getName())
            .setFilter(random.nextInt(4) == 0 ? Fields.getDefaultInstance() : filter(2))
            .setOrderBy(List.of("", "t", "n").get(random.nextInt(3)))
            .setDescending(random.nextBoolean())
            .setLimit(1 + random.nextInt(9))
            .setVectors(true);
    var filter = Filter.of(request.getFilter());
    Comparator<Document> byId = Comparator.comparing(Document::getId);
    Comparator<Document> byValue =
        Comparator.comparing((Document document) -> value(document, request.getOrderBy()) != null)
            .thenComparing(
                document -> {
                  Value found = value(document, request.getOrderBy());
                  return found == null ? Value.getDefaultInstance() : found;
                },
                MetadataValueOrder.ORDER);
    Comparator<Document> order =
        request.getOrderBy().isEmpty()
            ? request.getDescending() ? byId.reversed() : byId
            : (request.getDescending() ? byValue.reversed() : byValue).thenComparing(byId);
    List<Document> expected =
        documents.byId.values().stream()
            .filter(document -> filter.matches(document.getMetadata()))
            .sorted(order)
            .toList();
    var found = new ArrayList<Document>();
    do {
      var page = view.query(request.build(), () -> {}).getDocuments();
      found.addAll(page.getDocumentsList());
      request.setPage(page.getNextPage());
    } while (!request.getPage().equals(ByteString.EMPTY));
    assertEquals(expected, found, () -> request.toString());
  }

  private static @Nullable Value value(Document document, String field) {
    Value found = field.isEmpty() ? null : MetadataValueOrder.find(document.getMetadata(), field);
    return found == null ? null : MetadataValueOrder.elements(found).getFirst();
  }

  private void search(StateView view, Documents documents) {
    List<Float> vector = List.of(1f, random.nextInt(5) - 2f, random.nextInt(5) - 2f);
    var request =
        SearchDocuments.newBuilder()
            .setCollection(documents.options.getName())
            .setFilter(random.nextInt(4) == 0 ? Fields.getDefaultInstance() : filter(2))
            .addAllVector(vector)
            .setLimit(1 + random.nextInt(12))
            .setVectors(true)
            .build();
    var filter = Filter.of(request.getFilter());
    Map<String, Double> scores = new TreeMap<>();
    documents.byId.forEach((id, document) -> {
      if (document.getVectorCount() > 0 && filter.matches(document.getMetadata())) {
        scores.put(id, score(documents.options.getMetric(), vector, document.getVectorList()));
      }
    });
    List<Hit> hits = view.search(request, SearchIndex.NONE, () -> {}).getHitsList();
    assertEquals(Math.min(request.getLimit(), scores.size()), hits.size());
    List<Double> best = scores.values().stream().sorted(Comparator.reverseOrder()).toList();
    for (int i = 0; i < hits.size(); i++) {
      Document document = hits.get(i).getDocument();
      assertEquals(documents.byId.get(document.getId()), document);
      assertEquals(best.get(i), hits.get(i).getScore(), 1e-9);
      assertEquals(
          Objects.requireNonNull(scores.get(document.getId())), hits.get(i).getScore(), 1e-9);
      if (i > 0 && hits.get(i - 1).getScore() == hits.get(i).getScore()) {
        assertTrue(
            hits.get(i - 1).getDocument().getId().compareTo(document.getId()) < 0,
            "ties are ordered by ID");
      }
    }
  }

  private static double score(DistanceMetric metric, List<Float> one, List<Float> other) {
    double dot = 0;
    double squares = 0;
    double otherSquares = 0;
    double distance = 0;
    for (int i = 0; i < one.size(); i++) {
      dot += one.get(i) * other.get(i);
      squares += one.get(i) * one.get(i);
      otherSquares += other.get(i) * other.get(i);
      distance += Math.pow(one.get(i) - other.get(i), 2);
    }
    return switch (metric) {
      case COSINE -> dot / Math.sqrt(squares * otherSquares);
      case DOT -> dot;
      default -> -Math.sqrt(distance);
    };
  }
}
