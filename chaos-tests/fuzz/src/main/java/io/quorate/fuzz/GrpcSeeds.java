package io.quorate.fuzz;

import io.grpc.MethodDescriptor;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WatchGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Valid gRPC requests in the protobuf text format. A method that has none here starts from an empty
 * message. Each request that contains {@code NAME} is used once for the restricted user's data and
 * once for the secret data.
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
      transaction {compares {key: 'NAME/a' revision: 1 relation: GREATER} \
        compares {key: 'NAME/a' create_revision: 0 relation: NOT_EQUAL} \
        then {update_documents {collection: 'NAME' ids: 'a' unset: 'q'}}}
      transaction {compares {key: 'NAME/' end: 'NAME0' version: 0 relation: GREATER} \
        then {transaction {then {get_range {RANGE}} otherwise {delete {key: 'app/b'}}}}}
      put {key: 'NAME/a' keep_value: true keep_lease: true return_previous: true}
      delete_range {start: 'NAME/b' end: 'NAME/c' complete: true return_previous: true}
      compact {revision: 2}
      lease_grant {lease_id: 7 ttl_ms: 5000}
      lease_keep_alive {lease_id: 7}
      lease_revoke {lease_id: 7}
      open_session {client: 'fuzz' session_id: 9}
      close_session {session_id: 9}
      resolve {session_id: 9 sequence: 1}
      create_collection {collection {name: 'app2' dimension: 2 indexes: 'n' text_fields: 't'}}
      create_collection {collection {name: 'app3' dimension: 2 \
        embedder {url: 'URL' model: 'm' field: 't'}}}
      put_documents {collection: 'app3' embed: true \
        documents {id: 'a' metadata {fields {name: 't' value {text: 'word'}}}}}
      alter_collection {name: 'NAME' add_indexes: 'o.p'}
      alter_collection {name: 'NAME' drop_indexes: 'o.p'}
      alter_collection {name: 'NAME' candidates: 20 quantization: QUANTIZATION_OFF}
      update_documents {collection: 'NAME' ids: 'a' unset: 'q' \
        set {fields {name: 'o.p' value {integer: 2}}}}
      update_documents {collection: 'NAME' ids: 'a' unset: 'o' precondition {revision: 1}}
      set_alias {alias: 'app4' collection: 'NAME'}
      set_alias {alias: 'app4' collection: 'app2' copy {fence: 1}} \
        conditions {alias: 'app4' collection: 'NAME'}
      set_alias {alias: 'app4' drop: true}
      fence_collection {name: 'app2' ttl_ms: 10}
      put_documents {collection: 'app2' documents {id: 'a' vector: [0, 1]} versions: 7}
      drop_collection {name: 'app2'}
      put_documents {collection: 'NAME' documents {id: 'b' vector: [0, 1] metadata { \
        fields {name: 'n' value {list {values {number: 2} values {boolean: true}}}} \
        fields {name: 't' value {text: 'word'}}}}}
      delete_documents {collection: 'NAME' ids: 'b' FILTER}
      """;

  private static final String SCAN = "start: 'NAME/' end: 'NAME0' limit: 1 snapshot: true";

  private static final String RANGE =
      "start: 'NAME/' end: 'NAME0' limit: 2 order: VALUE descending: true count: true min_revision:"
          + " 1";

  private static final String READS =
      """
      get {key: 'NAME/a'} options {consistency: BOUNDED max_staleness_ms: 1000}
      multi_get {keys: 'app/a' keys: 'NAME/a'} options {consistency: EVENTUAL}
      scan {SCAN}
      scan {SCAN at_revision: 9}
      get {key: 'NAME/a' at_revision: 9}
      get_range {RANGE}
      get_range {RANGE at_revision: 9}
      transaction {compares {key: 'app/' end: 'app0' exists: true} \
        then {transaction {then {get_range {RANGE at_revision: 9}} then {get {key: 'NAME/a'}}}}}
      history {}
      scan {collection: 'NAME' limit: 1 snapshot: true}
      lease_get {lease_id: 7}
      lease_get {lease_id: 7 keys: true}
      lease_list {limit: 5}
      list_locks {prefix: 'NAME/'}
      usage {prefix: 'NAME/'}
      list_collections {}
      get_documents {collection: 'NAME' ids: 'a' vectors: true}
      query_documents {collection: 'NAME' order_by: 'n' limit: 1 FILTER}
      search_documents {collection: 'NAME' vector: [1, 0] limit: 2 candidates: 5 explain: true FILTER}
      search_documents {collection: 'NAME' text: 'word' text_fields: 't' limit: 2 offset: 1 min_score: 0.1}
      search_documents {collection: 'app3' query: 'word' limit: 2}
      count_documents {collection: 'NAME' FILTER}
      get {key: 'NAME/a'} options {consistency: AT_LEAST token {term: 1 index: 1}} TRACE
      list_changes {after_term: 1 after_index: 1}
      """;

  private static final String TRACE =
      "trace {traceparent: '00-%s-%s-01' tracestate: 'a=b'}"
          .formatted("1".repeat(32), "2".repeat(16));

  private static final String WATCHES =
      """
      key: 'NAME/a' keys_only: true options {consistency: EVENTUAL}
      prefix: 'NAME/' snapshot {}
      prefix: 'NAME/' cursor: 'a'
      range {start: 'NAME/' end: 'NAME0'} snapshot {}
      range {start: 'NAME/' end: 'NAME0'} start_revision: 9 previous: true whole_transactions: true
      collection: 'NAME' snapshot {}
      collection: 'NAME' after {term: 1 index: 1}
      """;

  private static final String MIRROR =
      "{name: 'm' node_id: 'm' address: '127.0.0.1:1' state: 'following' serves_reads: true}";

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

  /**
   * Returns the requests by method. The first request for Tail, and for etcd's Watch, starts the
   * stream.
   */
  static Map<MethodDescriptor<?, ?>, List<String>> byMethod(String groupId) {
    var frames =
        new ArrayList<>(
            expand("requests {id: 1 write {session_id: 9 sequence: 1 operation {%s}}}", WRITES));
    frames.addAll(expand("requests {id: 1 read {%s}}", READS));
    var writes = new ArrayList<>(expand("operation {%s}", WRITES));
    writes.addAll(
        expand(
            "operation {%s} idempotency_key {key: 'i' request_hash: 'h'} " + TRACE,
            "put {key: 'NAME/a' value: 'v' return_previous: true}"));
    var seeds = new HashMap<MethodDescriptor<?, ?>, List<String>>();
    seeds.put(KvGrpc.getStreamMethod(), frames);
    seeds.put(KvGrpc.getWriteMethod(), writes);
    seeds.put(KvGrpc.getReadMethod(), expand("%s", READS));
    seeds.put(AuthGrpc.getWhoAmIMethod(), List.of(""));
    seeds.put(AuthGrpc.getGetPolicyMethod(), List.of(""));
    seeds.put(AuthGrpc.getChangePolicyMethod(), expand("change {%s}", POLICY_CHANGES));
    seeds.put(ClusterGrpc.getStatusMethod(), List.of(""));
    seeds.put(ClusterGrpc.getLocalStatusMethod(), List.of(""));
    seeds.put(ClusterGrpc.getElectionsMethod(), List.of("limit: 1"));
    seeds.put(ClusterGrpc.getTopMethod(), List.of("limit: 1"));
    seeds.put(ClusterGrpc.getClientsMethod(), List.of("limit: 1"));
    seeds.put(ClusterGrpc.getWatchesMethod(), List.of("limit: 1"));
    seeds.put(ClusterGrpc.getOkToStopMethod(), List.of("node: 'n1'"));
    seeds.put(ClusterGrpc.getReadRollbackMethod(), List.of("name: 'a' page: 1"));
    seeds.put(ClusterGrpc.getStartScrubMethod(), List.of("node: 'n1'"));
    seeds.put(WatchGrpc.getWatchMethod(), expand("%s", WATCHES));
    seeds.put(
        LockGrpc.getAcquireMethod(),
        expand("name: 'NAME' %s value: 'v' wait_ms: 10", "lease_id: 7\nlease_id: 8"));
    seeds.put(LockGrpc.getReleaseMethod(), expand("%s", "name: 'NAME' lease_id: 7"));
    seeds.put(
        LogShippingGrpc.getTailMethod(),
        List.of(
            "start {cluster: 'quorate' group_id: '%s' mirror %s}".formatted(groupId, MIRROR),
            "progress {mirror %s descendants %1$s}".formatted(MIRROR),
            "read_index {id: 1 timeout_ms: 200}"));
    var open = List.of("group_id: '%s' reader_id: 'm'".formatted(groupId));
    var read = List.of("snapshot_id: 'a' file: 'CURRENT' offset: 1");
    var close = List.of("snapshot_id: 'a'");
    seeds.put(SnapshotsGrpc.getOpenMethod(), open);
    seeds.put(SnapshotsGrpc.getReadMethod(), read);
    seeds.put(SnapshotsGrpc.getCloseMethod(), close);
    EtcdSeeds.ALL.forEach(seed -> seeds.put(seed.method(), seed.requests()));
    return seeds;
  }

  static List<String> expand(String format, String lines) {
    return lines
        .replace("FILTER", FILTER)
        .replace("SCAN", SCAN)
        .replace("RANGE", RANGE)
        .replace("TRACE", TRACE)
        .replace("URL", Workspace.CLOSED_URL)
        .lines()
        .flatMap(line -> Stream.of("app", "secret").map(name -> line.replace("NAME", name)))
        .distinct()
        .map(format::formatted)
        .toList();
  }
}
