package io.quorate.fuzz;

import io.grpc.MethodDescriptor;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.KvGrpc;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The fuzzed gRPC methods, with valid requests in the protobuf text format. Each request that
 * contains {@code NAME} is used once for the restricted user's data and once for the secret data.
 */
final class GrpcSeeds {
  private static final String FILTER =
      "filter {fields {name: 'n' value {object {fields {name: '$gte' value {integer: 1}}}}}}";

  private static final String WRITES =
      """
      put {key: 'NAME/b' value: 'v' return_previous: true lease_id: 7}
      put {key: 'NAME/a' value: 'v' return_previous: true precondition {absent: true}}
      delete {key: 'NAME/b' return_previous: true precondition {version: 1}}
      delete_range {start: 'NAME/b' end: 'NAME/c' limit: 1}
      transaction {compares {key: 'NAME/a' exists: true} then {get {key: 'NAME/a'}} \
        otherwise {put {key: 'app/a' value: 'v'}} otherwise {delete {key: 'app/b'}}}
      transaction {compares {key: 'a' document {collection: 'NAME' compare {version: 1}}} \
        then {put_documents {collection: 'app' documents {id: 'b' vector: [0, 1]}}}}
      lease_grant {lease_id: 7 ttl_ms: 5000}
      lease_keep_alive {lease_id: 7}
      lease_revoke {lease_id: 7}
      open_session {client: 'fuzz' session_id: 9}
      close_session {session_id: 9}
      resolve {session_id: 9 sequence: 1}
      create_collection {collection {name: 'app2' dimension: 2 indexes: 'n' text_fields: 't'}}
      drop_collection {name: 'app2'}
      put_documents {collection: 'NAME' documents {id: 'b' vector: [0, 1] metadata { \
        fields {name: 'n' value {list {values {number: 2} values {boolean: true}}}} \
        fields {name: 't' value {text: 'word'}}}}}
      delete_documents {collection: 'NAME' ids: 'b' FILTER}
      """;

  private static final String SCAN = "start: 'NAME/' end: 'NAME0' limit: 1 pin: true";

  private static final String READS =
      """
      get {key: 'NAME/a'} options {consistency: BOUNDED max_staleness_ms: 1000}
      multi_get {keys: 'app/a' keys: 'NAME/a'} options {consistency: EVENTUAL}
      scan {SCAN}
      lease_get {lease_id: 7}
      lease_list {limit: 5}
      list_collections {}
      get_documents {collection: 'NAME' ids: 'a' vectors: true}
      query_documents {collection: 'NAME' order_by: 'n' limit: 1 FILTER}
      search_documents {collection: 'NAME' vector: [1, 0] k: 2 FILTER}
      search_documents {collection: 'NAME' text: 'word' text_fields: 't' k: 2}
      list_changes {after_term: 1 after_index: 1}
      """;

  private static final String POLICY_CHANGES =
      """
      set_enabled: true
      create_role {name: 'r' grants {permission: READ key_prefix: 'k'}}
      create_user {name: 'u' roles: 'r'}
      grant_role {user: 'u' role: 'admin'}
      revoke_role {user: 'u' role: 'r'}
      set_limits {name: 'u' limits {requests_per_second: 1 max_streams: 1}}
      add_grants {name: 'r' grants {permission: WRITE collection: 'c*'}}
      remove_grants {name: 'r' grants {permission: READ cluster: true}}
      create_token {id: '0123456789abcdef' user: 'u' hash: '0123456789abcdef0123456789abcdef'}
      revoke_token: '0123456789abcdef'
      delete_user: 'u'
      delete_role: 'r'
      """;

  private GrpcSeeds() {}

  /** Returns the requests by method, in a stable order. */
  static Map<MethodDescriptor<?, ?>, List<String>> byMethod() {
    var frames =
        new ArrayList<>(
            expand("requests {id: 1 write {session_id: 9 sequence: 1 operation {%s}}}", WRITES));
    frames.addAll(expand("requests {id: 1 read {%s}}", READS));
    var seeds = new LinkedHashMap<MethodDescriptor<?, ?>, List<String>>();
    seeds.put(KvGrpc.getStreamMethod(), frames);
    seeds.put(KvGrpc.getWriteMethod(), expand("operation {%s}", WRITES));
    seeds.put(KvGrpc.getReadMethod(), expand("%s", READS));
    seeds.put(KvGrpc.getScanMethod(), expand("%s", SCAN));
    seeds.put(AuthGrpc.getWhoAmIMethod(), List.of(""));
    seeds.put(AuthGrpc.getGetPolicyMethod(), List.of("timeout_ms: 200"));
    seeds.put(AuthGrpc.getChangePolicyMethod(), expand("change {%s}", POLICY_CHANGES));
    seeds.put(ClusterGrpc.getStatusMethod(), List.of("timeout_ms: 200"));
    seeds.put(ClusterGrpc.getLocalStatusMethod(), List.of(""));
    seeds.put(ClusterGrpc.getElectionsMethod(), List.of("limit: 1"));
    seeds.put(ClusterGrpc.getOkToStopMethod(), List.of("node: 'n1'"));
    seeds.put(ClusterGrpc.getRollbacksMethod(), List.of("", "name: 'a' from: 1"));
    return seeds;
  }

  private static List<String> expand(String format, String lines) {
    return lines
        .replace("FILTER", FILTER)
        .replace("SCAN", SCAN)
        .lines()
        .flatMap(line -> Stream.of("app", "secret").map(name -> line.replace("NAME", name)))
        .distinct()
        .map(format::formatted)
        .toList();
  }
}
