package io.quorate.bench.micro;

import com.google.protobuf.ByteString;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.Filter;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Value;
import io.quorate.proto.v1.Values;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Prints the CPU time that it takes to decode and apply the most expensive log entries. This is not
 * a JMH benchmark, because an entry cannot be applied repeatedly: it deletes or overwrites the data
 * that makes it expensive.
 */
public final class WorstCaseEntryBench {
  private static final int WARM_UP_ROUNDS = 2;
  private static final int ROUNDS = 3;
  private static final Fields NONE = Fields.getDefaultInstance();

  private final Engine engine;
  private final Map<String, List<Double>> millis;
  private final Map<String, String> outcomes;
  private final Random random = new Random(1);
  private long index;

  private WorstCaseEntryBench(
      Engine engine, Map<String, List<Double>> millis, Map<String, String> outcomes) {
    this.engine = engine;
    this.millis = millis;
    this.outcomes = outcomes;
  }

  public static void main(String[] arguments) throws IOException {
    var millis = new LinkedHashMap<String, List<Double>>();
    var outcomes = new LinkedHashMap<String, String>();
    for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
      Path directory = Files.createTempDirectory("quorate-worst-entries");
      try (Engine engine = Engine.open(directory, StoreOptions.DEFAULT)) {
        var entries =
            new WorstCaseEntryBench(engine, round < 0 ? new LinkedHashMap<>() : millis, outcomes);
        entries.indexedDocuments();
        entries.largeDocuments();
        entries.updatesAndIndexBuilds();
        entries.keys();
      } finally {
        StateDirectory.delete(directory);
      }
    }
    System.out.printf("%-56s %9s %9s  %s%n", "entry", "median ms", "max ms", "last result");
    millis.forEach((name, times) -> {
      Collections.sort(times);
      System.out.printf(
          "%-56s %9.1f %9.1f  %s%n",
          name, times.get(times.size() / 2), times.getLast(), outcomes.get(name));
    });
  }

  private void indexedDocuments() {
    create(Collection.newBuilder().setName("tags").addIndexes("f0"));
    Fields tags = lists(1, 256, i -> Value.newBuilder().setText("%036d".formatted(i)));
    Fields numbers = lists(1, 256, i -> Value.newBuilder().setInteger(i));
    measure("put: 389 documents with 256 indexed values", put("tags", 0, 389, numbers));
    measure("put: 32 documents with 256 indexed strings", put("tags", 0, 32, tags));
    store(put("tags", 32, 150, tags));
    engine.flush();
    measure("upsert: empty documents replacing indexed ones", put("tags", 0, 150, NONE));
    measure("delete: one batch of indexed documents", delete("tags", 0, 150, NONE));
    measure(
        "entry: a near-maximum put followed by a delete",
        put("tags", 200, 213, tags),
        delete("tags", 60, 150, NONE));
    store(operation(it -> it.getDropCollectionBuilder().setName("tags")));
    measure("drop: one chunk", new Command.DeleteDropped(1000));
  }

  private void largeDocuments() {
    create(Collection.newBuilder().setName("c").setDimension(512));
    var vectors = new ArrayList<Document>();
    for (String id : ids(0, 900)) {
      var document = Document.newBuilder().setId(id);
      IntStream.range(0, 512).forEach(_ -> document.addVector(random.nextFloat()));
      vectors.add(document.build());
    }
    measure("put: 2 MiB of vectors", put("c", vectors));
    IntFunction<Value.Builder> number = _ -> Value.newBuilder().setInteger(random.nextInt(60));
    measure("put: 100,000 list values", put("c", 0, 1, lists(99, 1000, number)));
    var fields = Fields.newBuilder();
    IntStream.range(0, 80_000)
        .forEach(i -> fields.addFieldsBuilder().setName(Integer.toString(i, 36)).getValueBuilder());
    measure("put: a document of 80,000 fields", put("c", 0, 1, fields.build()));
    store(
        put("c", 0, 40, lists(10, 1000, _ -> Value.newBuilder().setInteger(random.nextInt(8000)))));
    store(put("c", 40, 41, lists(250, 1000, number)));
    engine.flush();
    measure(
        "delete: 250 comparisons on ten lists of 1,000 values", delete("c", 0, 40, noMatch(10)));
    measure(
        "delete: 250 comparisons on a document of 250,000 values",
        delete("c", 40, 41, noMatch(250)));
    measure("delete: 900 documents without a filter", delete("c", 0, 900, NONE));
  }

  private void updatesAndIndexBuilds() {
    create(Collection.newBuilder().setName("u"));
    store(put("u", 0, 100, lists(1, 256, i -> Value.newBuilder().setText("%036d".formatted(i)))));
    var fields = Fields.newBuilder();
    IntStream.range(0, 80_000)
        .forEach(i -> fields.addFieldsBuilder().setName(Integer.toString(i, 36)).getValueBuilder());
    store(put("u", 100, 101, fields.build()));
    store(put("u", 101, 102, lists(1, 1, _ -> Value.newBuilder().setText("a".repeat(1_000_000)))));
    engine.flush();
    measure(
        "update: a document of 80,000 fields",
        operation(it ->
            it.getUpdateDocumentsBuilder()
                .setCollection("u")
                .addAllIds(ids(100, 101))
                .addUnset("x")));
    var filter = Fields.newBuilder();
    var alternatives = filter.addFieldsBuilder().setName("$or").getValueBuilder().getListBuilder();
    for (int i = 0; i < Filter.MAX_SUBSTRING_SEARCHES; i++) {
      var field = alternatives.addValuesBuilder().getObjectBuilder().addFieldsBuilder();
      var condition = field.setName("f0").getValueBuilder().getObjectBuilder().addFieldsBuilder();
      condition.setName("$contains").getValueBuilder().setText("a".repeat(1000) + "b");
    }
    measure("delete: 16 substring searches in 1 MB", delete("u", 101, 102, filter.build()));
    measure(
        "index build: one chunk",
        operation(it -> it.getAlterCollectionBuilder().setName("u").addAddIndexes("f0")),
        new Command.MaintainIndexes(1000));
  }

  private void keys() {
    store(operation(it -> it.getLeaseGrantBuilder().setLeaseId(1).setTtlMs(3_600_000)));
    byte[] value = new byte[1 << 20];
    random.nextBytes(value);
    for (int i = 0; i < 80; i++) {
      store(putKey("a", i, ByteString.copyFrom(value), i < 35 ? 1 : 0));
    }
    store(operation(it -> it.getLeaseGrantBuilder().setLeaseId(2).setTtlMs(3_600_000)));
    for (int i = 0; i < 1000; i++) {
      store(putKey("b", i, ByteString.EMPTY, 2));
    }
    engine.flush();
    measure(
        "revoke: a lease whose keys have 1 MiB values",
        operation(it -> it.getLeaseRevokeBuilder().setLeaseId(1)));
    measure(
        "revoke: a lease with 1,000 keys of 4 KiB each",
        operation(it -> it.getLeaseRevokeBuilder().setLeaseId(2)));
    measure(
        "entry: small puts replacing 1 MiB values",
        IntStream.range(35, 80)
            .mapToObj(i -> putKey("a", i, ByteString.EMPTY, 0))
            .toArray(Command[]::new));
    measure(
        "range delete: 1 MiB values",
        operation(it -> it.getDeleteRangeBuilder().setEnd(ByteString.copyFromUtf8("b"))));
  }

  private void measure(String name, Command... commands) {
    byte[] encoded = EntryCodec.encode(entry(commands));
    var threads = ManagementFactory.getThreadMXBean();
    long began = threads.getCurrentThreadCpuTime();
    OperationResult result =
        engine.apply(1, ++index, EntryCodec.decode(encoded)).getLast().result();
    millis
        .computeIfAbsent(name, _ -> new ArrayList<>())
        .add((threads.getCurrentThreadCpuTime() - began) / 1e6);
    outcomes.put(
        name,
        result.hasRejected() ? result.getRejected().getCode().name() : result.getKindCase().name());
  }

  /** Applies a command that prepares data, one document at a time to stay within the work limit. */
  private void store(Command command) {
    var put = ProposedCommand.of(command).operation().getPutDocuments();
    if (put.getDocumentsCount() > 1) {
      put.getDocumentsList()
          .forEach(document -> store(put(put.getCollection(), List.of(document))));
    } else {
      var _ = engine.apply(1, ++index, entry(command));
    }
  }

  private void create(Collection.Builder collection) {
    store(operation(it -> it.getCreateCollectionBuilder().setCollection(collection)));
  }

  private static Entry entry(Command... commands) {
    return new Entry(1, 1, List.of(commands).stream().map(ProposedCommand::of).toList());
  }

  private static Command put(String collection, int from, int to, Fields metadata) {
    return put(
        collection,
        ids(from, to).stream()
            .map(id -> Document.newBuilder().setId(id).setMetadata(metadata).build())
            .toList());
  }

  private static Command put(String collection, List<Document> documents) {
    return operation(
        it -> it.getPutDocumentsBuilder().setCollection(collection).addAllDocuments(documents));
  }

  private static Command operation(Consumer<Operation.Builder> fields) {
    var operation = Operation.newBuilder();
    fields.accept(operation);
    return new ClientOperation(operation.build());
  }

  private static Command delete(String collection, int from, int to, Fields filter) {
    return operation(it ->
        it.getDeleteDocumentsBuilder()
            .setCollection(collection)
            .addAllIds(ids(from, to))
            .setFilter(filter)
            .setPartial(true));
  }

  private static Fields noMatch(int fields) {
    var filter = Fields.newBuilder();
    var alternatives = filter.addFieldsBuilder().setName("$or").getValueBuilder().getListBuilder();
    for (int i = 0; i < 250; i++) {
      alternatives
          .addValuesBuilder()
          .getObjectBuilder()
          .addFieldsBuilder()
          .setName("f" + i % fields)
          .getValueBuilder()
          .setInteger(-1);
    }
    return filter.build();
  }

  private static Fields lists(int fields, int values, IntFunction<Value.Builder> value) {
    var metadata = Fields.newBuilder();
    for (int field = 0; field < fields; field++) {
      var list = Values.newBuilder();
      IntStream.range(0, values).forEach(i -> list.addValues(value.apply(i)));
      metadata.addFieldsBuilder().setName("f" + field).getValueBuilder().setList(list);
    }
    return metadata.build();
  }

  private static List<String> ids(int from, int to) {
    return IntStream.range(from, to).mapToObj("%0200d"::formatted).toList();
  }

  private static Command putKey(String prefix, int number, ByteString value, long leaseId) {
    var key = ByteString.copyFromUtf8(prefix + "%04095d".formatted(number));
    return operation(it -> it.getPutBuilder().setKey(key).setValue(value).setLeaseId(leaseId));
  }
}
