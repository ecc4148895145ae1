package io.quorate.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.quorate.proto.v1.Documents;
import io.quorate.proto.v1.LockProtos;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.WatchProtos;
import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.v1.CollectionRoutes;
import io.quorate.server.http.v1.DocumentReadRoutes;
import io.quorate.server.http.v1.DocumentWriteRoutes;
import io.quorate.server.http.v1.KeyRoutes;
import io.quorate.server.http.v1.LeaseRoutes;
import io.quorate.server.http.v1.LockRoutes;
import io.quorate.server.http.v1.TransactionRoutes;
import io.quorate.server.http.v1.UsageRoutes;
import io.quorate.server.http.v1.WatchRoutes;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the parameters of the data routes are named like the fields of the protocol. */
class ParameterNamesTest {
  /** The messages whose fields the parameters of an operation set. */
  private static final String MESSAGES =
      """
      getKey: Get
      putKey: Put Precondition
      deleteKey: Delete Precondition
      listKeys: ScanRequest
      deleteKeys: DeleteRange
      batchGetKeys: MultiGet
      runTransaction: Transaction
      grantLease: LeaseGrant
      listLeases: LeaseList
      getLease: LeaseGet
      keepLeaseAlive: LeaseKeepAlive
      revokeLease: LeaseRevoke
      getUsage queryUsage: UsageRequest
      watch: WatchRequest
      listLocks: ListLocks
      acquireLock getLock: AcquireLockRequest
      releaseLock: ReleaseLockRequest
      listCollections getCollection: ListCollections
      createCollection: Collection
      alterCollection: AlterCollection
      dropCollection: DropCollection
      setAlias dropAlias: SetAlias
      putDocument putDocuments: PutDocuments Document Precondition
      updateDocument updateDocuments: UpdateDocuments Precondition
      deleteDocument deleteDocuments: DeleteDocuments Precondition
      getDocument getDocuments: GetDocuments
      queryDocuments: QueryDocuments
      countDocuments: CountDocuments
      searchDocuments: SearchDocuments
      """;

  /** The parameters that the server translates, because the protocol has no such field. */
  private static final Set<String> HTTP_ONLY =
      Set.of(
          "Compare.collection",
          "Compare.prefix",
          "Compare.start",
          "DeleteDocuments.all",
          "DeleteRange.prefix",
          "Document.text",
          "GetDocuments.vector_encoding",
          "GetRange.prefix",
          "PutDocuments.text",
          "QueryDocuments.vector_encoding",
          "ScanRequest.prefix",
          "SearchDocuments.vector_encoding");

  private final Set<Class<?>> visited = new HashSet<>();
  private final Set<String> unmatched = new TreeSet<>();

  @Test
  void everyParameterIsAFieldOfItsMessage() {
    Map<String, List<Descriptor>> messages = new HashMap<>();
    for (String[] line : MESSAGES.lines().map(line -> line.split(": ", -1)).toList()) {
      var types = Stream.of(line[1].split(" ", -1)).map(ParameterNamesTest::message).toList();
      Stream.of(line[0].split(" ", -1)).forEach(operation -> messages.put(operation, types));
    }
    for (Route<?, ?> route : routes()) {
      String operation = route.operationId().replace("ByQuery", "");
      List<Descriptor> types = Objects.requireNonNull(messages.get(operation), operation);
      for (RecordComponent component : ApiJson.components(route.requestType())) {
        // The name of a path segment is not sent, and a route for one document has no list of IDs.
        if (route.locationOf(component) != Route.Location.PATH
            && !component.getName().equals("id")) {
          match(component, types);
        }
      }
    }
    assertEquals(new TreeSet<>(HTTP_ONLY), unmatched);
  }

  private void match(RecordComponent component, List<Descriptor> messages) {
    String name = ApiJson.name(component).replaceAll("^if_|_base64$", "");
    FieldDescriptor field =
        messages.stream()
            .map(message -> message.findFieldByName(name))
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    Type type = component.getGenericType();
    Type item = type instanceof ParameterizedType list ? list.getActualTypeArguments()[0] : type;
    if (field == null) {
      unmatched.add(messages.getFirst().getName() + "." + name);
    } else if (item instanceof Class<?> nested && nested.isRecord() && visited.add(nested)) {
      ApiJson.components(nested).forEach(each -> match(each, List.of(field.getMessageType())));
    }
  }

  private static Descriptor message(String name) {
    return Stream.of(
            Put.getDescriptor().getFile(),
            Documents.getDescriptor(),
            LockProtos.getDescriptor(),
            WatchProtos.getDescriptor())
        .map(file -> file.findMessageTypeByName(name))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseThrow();
  }

  private static List<Route<?, ?>> routes() {
    var locks =
        new LockRoutes(() -> {
          throw new AssertionError("no route is called");
        });
    return Stream.of(
            KeyRoutes.all(),
            TransactionRoutes.all(),
            LeaseRoutes.all(),
            UsageRoutes.all(),
            new WatchRoutes().all(),
            locks.all(),
            CollectionRoutes.all(),
            DocumentWriteRoutes.all(),
            DocumentReadRoutes.all())
        .flatMap(List::stream)
        .toList();
  }
}
