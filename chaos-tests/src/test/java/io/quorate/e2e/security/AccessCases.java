package io.quorate.e2e.security;

import static io.quorate.e2e.security.AccessCases.Need.ADMIN_CLUSTER;
import static io.quorate.e2e.security.AccessCases.Need.ADMIN_COLLECTIONS;
import static io.quorate.e2e.security.AccessCases.Need.READ_CLUSTER;
import static io.quorate.e2e.security.AccessCases.Need.READ_DOCUMENTS;
import static io.quorate.e2e.security.AccessCases.Need.READ_KEYS;
import static io.quorate.e2e.security.AccessCases.Need.WRITE_DOCUMENTS;
import static io.quorate.e2e.security.AccessCases.Need.WRITE_KEYS;

import io.grpc.MethodDescriptor;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WatchGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lists a request for every gRPC method, HTTP route and nested form, with the permissions that it
 * needs. This table is the specification of access control; it is independent of the server's
 * rules.
 *
 * <p>Requests may contain placeholders, which {@link AccessControlIT} fills in: $LEASE belongs to
 * the allowed user, $NEW is an unused name, $OLD is an existing collection, $GROUP is the group's
 * ID, and $SNAPSHOT is an open snapshot.
 */
final class AccessCases {
  /** A permission, and the grant that gives it. */
  enum Need {
    READ_KEYS("permission: READ key_prefix: 'a/'"),
    WRITE_KEYS("permission: WRITE key_prefix: 'a/'"),
    READ_DOCUMENTS("permission: READ collection: 'docs'"),
    WRITE_DOCUMENTS("permission: WRITE collection: 'docs'"),
    ADMIN_COLLECTIONS("permission: ADMIN collection: 'new*'"),
    READ_CLUSTER("permission: READ cluster: true"),
    ADMIN_CLUSTER("permission: ADMIN cluster: true");

    final String grant;

    Need(String grant) {
      this.grant = grant;
    }
  }

  /**
   * One request.
   *
   * @param method the gRPC method, or null for an HTTP request
   * @param result a pattern for the code that a caller with the permissions receives. Requests that
   *     would change the cluster have arguments that the service rejects
   */
  record Case(
      @Nullable MethodDescriptor<?, ?> method, String request, Set<Need> needs, String result) {
    @Override
    public String toString() {
      return (method == null ? "" : method.getFullMethodName() + " ") + request;
    }
  }

  private static final String OK = "OK";
  private static final String FAILED = "PRECONDITION_FAILED";
  private static final String REJECTED = "INVALID_ARGUMENT|NOT_FOUND|REFUSED";
  private static final String VERSION = "precondition { version: 99999 }";
  private static final String FILTER = "filter { fields { name: 'text' value { text: 'x' } } }";

  final List<Case> all = new ArrayList<>();

  AccessCases() {
    keys();
    documents();
    transactions();
    locks();
    administration();
    http();
    httpKeys();
    httpDocuments();
    httpAdministration();
  }

  private void keys() {
    step("put { key: 'a/k' value: 'v' }", WRITE_KEYS);
    step("put { key: 'a/k' return_previous: true }", WRITE_KEYS, READ_KEYS);
    step("delete { key: 'a/k' }", WRITE_KEYS);
    step("delete { key: 'a/k' return_previous: true }", WRITE_KEYS, READ_KEYS);
    step("delete_range { start: 'a/' end: 'a0' limit: 1 }", WRITE_KEYS, READ_KEYS);
    write("put { key: 'a/k' " + VERSION + " }", FAILED, WRITE_KEYS, READ_KEYS);
    write("put { key: 'a/k' precondition { absent: true } }", FAILED, WRITE_KEYS, READ_KEYS);
    write("delete { key: 'a/k' " + VERSION + " }", FAILED, WRITE_KEYS, READ_KEYS);
    write("put { key: 'a/leased' lease_id: $LEASE }", OK, WRITE_KEYS);
    write("lease_grant { ttl_ms: 600000 }", OK, WRITE_KEYS);
    write("lease_keep_alive { lease_id: $LEASE }", OK, WRITE_KEYS);
    write("lease_revoke { lease_id: $LEASE }", OK, WRITE_KEYS);
    // Opening a session needs any one of several permissions; see AccessControlIT.
    write("close_session { session_id: 1 }", OK);
    write("resolve { session_id: 1 sequence: 1 }", "SESSION_EXPIRED");
    read("get { key: 'a/k' }", READ_KEYS);
    read("multi_get { keys: 'other/k' keys: 'a/k' }", READ_KEYS);
    read("scan { start: 'a/' end: 'a0' }", READ_KEYS);
    read("scan { start: 'a/' end: 'a0' keys_only: true snapshot: true }", READ_KEYS);
    read("scan { start: 'other/' }", ADMIN_CLUSTER);
    read("scan { start: 'a/' end: 'a0' count_only: true }", READ_KEYS);
    read("scan { end: 'a0' descending: true limit: 1 }", ADMIN_CLUSTER);
    read("lease_get { lease_id: $LEASE }", WRITE_KEYS);
    read("lease_list {}", WRITE_KEYS);
    read("usage { prefix: 'a/' }", READ_KEYS);
    read("usage { prefix: 'a' }", ADMIN_CLUSTER);
    read("usage { prefix: 'other/' collection: 'docs' }", READ_DOCUMENTS);
    read("list_locks { prefix: 'a/' }", READ_KEYS);
    read("list_locks {}", ADMIN_CLUSTER);
    read("list_changes {}", ADMIN_CLUSTER);
    read("history {}");
    write("compact {}", "CURSOR_EXPIRED", ADMIN_CLUSTER);
    add(WatchGrpc.getWatchMethod(), "key: 'a/k' snapshot {}", OK, READ_KEYS);
    add(WatchGrpc.getWatchMethod(), "prefix: 'a/' keys_only: true", OK, READ_KEYS);
    add(WatchGrpc.getWatchMethod(), "prefix: 'a'", OK, ADMIN_CLUSTER);
    add(WatchGrpc.getWatchMethod(), "prefix: ''", OK, ADMIN_CLUSTER);
    add(WatchGrpc.getWatchMethod(), "range { start: 'a/k' end: 'a0' }", OK, READ_KEYS);
    add(WatchGrpc.getWatchMethod(), "range { start: 'a/k' end: 'a1' }", OK, ADMIN_CLUSTER);
    add(WatchGrpc.getWatchMethod(), "range { start: 'a/k' }", OK, ADMIN_CLUSTER);
    add(WatchGrpc.getWatchMethod(), "collection: 'docs' snapshot {}", OK, READ_DOCUMENTS);
  }

  private void documents() {
    String put = "put_documents { collection: 'docs' documents { id: 'd' } %s }";
    String delete = "delete_documents { collection: 'docs' ids: 'd' %s }";
    step(put.formatted(""), WRITE_DOCUMENTS);
    step(delete.formatted(""), WRITE_DOCUMENTS);
    step(delete.formatted(FILTER), WRITE_DOCUMENTS, READ_DOCUMENTS);
    write(put.formatted(VERSION), FAILED, WRITE_DOCUMENTS, READ_DOCUMENTS);
    write(delete.formatted(VERSION), FAILED, WRITE_DOCUMENTS, READ_DOCUMENTS);
    write("create_collection { collection { name: '$NEW' } }", OK, ADMIN_COLLECTIONS);
    write("alter_collection { name: '$OLD' add_indexes: 'n' }", OK, ADMIN_COLLECTIONS);
    String embedder = "embedder { url: 'http://127.0.0.1:1/v1' }";
    write(
        "create_collection { collection { name: '$NEW' dimension: 1 " + embedder + " } }",
        OK,
        ADMIN_CLUSTER);
    write("alter_collection { name: '$OLD' " + embedder + " }", REJECTED, ADMIN_CLUSTER);
    write("alter_collection { name: '$OLD' embedder {} }", OK, ADMIN_CLUSTER);
    step("update_documents { collection: 'docs' unset: 'n' }", WRITE_DOCUMENTS, READ_DOCUMENTS);
    read("count_documents { collection: 'docs' }", READ_DOCUMENTS);
    write("drop_collection { name: '$OLD' }", OK, ADMIN_COLLECTIONS);
    write("set_alias { alias: '$NEW' collection: '$OLD' }", OK, ADMIN_COLLECTIONS);
    write("set_alias { alias: '$NEW' drop: true }", REJECTED, ADMIN_COLLECTIONS);
    write("fence_collection { name: '$OLD' ttl_ms: 1 }", OK, ADMIN_COLLECTIONS);
    read("list_collections {}");
    read("list_collections { name: '$OLD' }", ADMIN_COLLECTIONS);
    read("get_documents { collection: 'docs' ids: 'd' }", READ_DOCUMENTS);
    read("query_documents { collection: 'docs' }", READ_DOCUMENTS);
    read("scan { collection: 'docs' }", READ_DOCUMENTS);
    read(
        "search_documents { collection: 'docs' limit: 1 vector: 1 vector: 0 exact: true }",
        READ_DOCUMENTS);
  }

  private void transactions() {
    for (String target :
        List.of(
            "version: 1",
            "revision: 1",
            "create_revision: 1",
            "value: 'v'",
            "exists: true",
            "lease_id: 1")) {
      write("transaction { compares { key: 'a/k' " + target + " } }", OK, READ_KEYS);
    }
    // The document's ID is a key that every user may read.
    write(
        "transaction { compares { document { collection: 'docs' compare { key: 'other/k' version: 1"
            + " } } } }",
        OK,
        READ_DOCUMENTS);
    step("get { key: 'a/k' }", READ_KEYS);
    String range = "get_range { start: 'a/' end: 'a0' }";
    step(range, READ_KEYS);
    read(range, READ_KEYS);
    read("get_range { start: 'a/' end: 'a1' count_only: true }", ADMIN_CLUSTER);
    write("put { key: 'a/absent' keep_value: true }", FAILED, WRITE_KEYS, READ_KEYS);
    write("put { key: 'a/absent' keep_lease: true }", FAILED, WRITE_KEYS, READ_KEYS);
    write("delete_range { start: 'a/x' end: 'a/y' complete: true }", OK, WRITE_KEYS);
    write(
        "delete_range { start: 'a/x' end: 'a/y' complete: true return_previous: true }",
        OK,
        WRITE_KEYS,
        READ_KEYS);
    String nested = "transaction { otherwise { transaction { %s } } }";
    write(nested.formatted("otherwise { put { key: 'a/k' } }"), OK, WRITE_KEYS);
    write(nested.formatted("compares { key: 'a/' end: 'a0' version: 1 }"), OK, READ_KEYS);
    read(nested.formatted("compares { key: 'other/k' end: '' version: 1 }"), ADMIN_CLUSTER);
    read(nested.formatted("then { " + range + " }"), READ_KEYS);
    write("transaction { replay {} }", OK, ADMIN_CLUSTER);
  }

  private void locks() {
    String lock = "name: 'a/$NEW' lease_id: $LEASE";
    add(LockGrpc.getAcquireMethod(), lock, OK, WRITE_KEYS, READ_KEYS);
    add(LockGrpc.getAcquireMethod(), lock + " wait_ms: 1", OK, WRITE_KEYS, READ_KEYS);
    add(LockGrpc.getReleaseMethod(), lock, OK, WRITE_KEYS, READ_KEYS);
  }

  private void administration() {
    add(ServerReflectionGrpc.getServerReflectionInfoMethod(), "list_services: ''", OK);
    add(AuthGrpc.getWhoAmIMethod(), "", OK);
    add(ClusterGrpc.getStatusMethod(), "", OK, READ_CLUSTER);
    add(ClusterGrpc.getMeasureDiskMethod(), "", OK, READ_CLUSTER);
    add(ClusterGrpc.getLocalStatusMethod(), "", OK, READ_CLUSTER);
    add(ClusterGrpc.getElectionsMethod(), "", OK, READ_CLUSTER);
    add(ClusterGrpc.getTopMethod(), "", OK, READ_CLUSTER);
    add(ClusterGrpc.getClientsMethod(), "", OK, READ_CLUSTER);
    add(ClusterGrpc.getWatchesMethod(), "", OK, READ_CLUSTER);
    add(ClusterGrpc.getOkToStopMethod(), "node: 'n1'", OK, READ_CLUSTER);
    admin(AuthGrpc.getGetPolicyMethod(), "", OK);
    admin(AuthGrpc.getChangePolicyMethod(), "change { create_user { name: '$NEW' } }", OK);
    admin(ClusterGrpc.getTransferLeadershipMethod(), "node: 'n9'", REJECTED);
    admin(ClusterGrpc.getAddNodeMethod(), "role: 'none'", REJECTED);
    admin(ClusterGrpc.getRemoveNodeMethod(), "node: 'n9'", REJECTED);
    admin(ClusterGrpc.getPromoteNodeMethod(), "node: 'n9'", REJECTED);
    admin(ClusterGrpc.getDemoteNodeMethod(), "node: 'n9'", REJECTED);
    admin(ClusterGrpc.getDrainNodeMethod(), "node: 'n9'", REJECTED);
    admin(ClusterGrpc.getUndrainNodeMethod(), "node: 'n1'", OK);
    admin(ClusterGrpc.getConfigureReplicationMethod(), "", REJECTED);
    admin(ClusterGrpc.getPromoteReplicaMethod(), "node: 'n9' dry_run: true", REJECTED);
    admin(ClusterGrpc.getSetReplicationModeMethod(), "", REJECTED);
    admin(ClusterGrpc.getSetAutoFailoverMethod(), "enabled: true dry_run: true", REJECTED);
    admin(ClusterGrpc.getRecoverClusterMethod(), "dry_run: true", REJECTED);
    admin(ClusterGrpc.getRestoreClusterMethod(), "accept_loss: true", REJECTED);
    admin(ClusterGrpc.getListRollbacksMethod(), "", OK);
    admin(ClusterGrpc.getReadRollbackMethod(), "name: 'none'", REJECTED);
    admin(ClusterGrpc.getRecordReplayWritesMethod(), "name: 'none'", REJECTED);
    admin(ClusterGrpc.getMarkReplayedMethod(), "name: 'none'", REJECTED);
    admin(ClusterGrpc.getGetResyncMethod(), "", OK);
    admin(ClusterGrpc.getStageBackupMethod(), "", REJECTED);
    admin(ClusterGrpc.getDiscardBackupMethod(), "", OK);
    admin(ClusterGrpc.getCompactDiskMethod(), "", OK);
    admin(ClusterGrpc.getStartScrubMethod(), "node: 'n9'", REJECTED);
    admin(ClusterGrpc.getGetScrubMethod(), "", OK);
    admin(ClusterGrpc.getStartResyncMethod(), "", REJECTED);
    admin(ClusterGrpc.getPromoteMirrorMethod(), "dry_run: true", REJECTED);
    admin(SnapshotsGrpc.getOpenMethod(), "group_id: '$GROUP' reader_id: 'test'", OK);
    admin(SnapshotsGrpc.getReadMethod(), "snapshot_id: '$SNAPSHOT' file: 'CURRENT'", OK);
    admin(SnapshotsGrpc.getCloseMethod(), "snapshot_id: '$SNAPSHOT'", OK);
    admin(ClusterGrpc.getIsolateLeaderMethod(), "duration_ms: 0", REJECTED);
    admin(ClusterGrpc.getStepDownMethod(), "", OK);
  }

  private void http() {
    add(null, "GET /", OK);
    add(null, "GET /openapi.json", OK);
    for (String path :
        List.of(
            "/status",
            "/metrics",
            "/replication/status",
            "/replication/stats",
            "/replication/replicas",
            "/admin/replication/status")) {
      add(null, "GET " + path, OK, READ_CLUSTER);
    }
    admin(null, "POST /replication/configure {'role':'none'}", REJECTED);
    admin(null, "POST /replication/promote {'node':'n9','plan':true}", REJECTED);
    admin(null, "POST /reload", REJECTED);
    admin(null, "POST /replication/mode {'mode':''}", REJECTED);
    add(null, "GET /kv/get/a/k", OK, READ_KEYS);
    add(null, "POST /kv/set {'key':'a/k','value':'v'}", OK, WRITE_KEYS);
    add(null, "POST /kv/set {'key':'a/leased','value':'v','ttl':600}", OK, WRITE_KEYS);
    add(null, "DELETE /kv/del/a/k", OK, WRITE_KEYS);
  }

  private void httpKeys() {
    for (String key : List.of("/v1/keys/a/k", "/v1/key?key=a/k")) {
      add(null, "GET " + key, OK, READ_KEYS);
      add(null, "PUT " + key + " {'value':'v'}", OK, WRITE_KEYS);
      add(null, "DELETE " + key, OK, WRITE_KEYS);
    }
    add(null, "PUT /v1/keys/a/k {'value':'v','if_revision':'1'}", FAILED, WRITE_KEYS, READ_KEYS);
    add(null, "DELETE /v1/keys/a/k?return_previous=true", OK, WRITE_KEYS, READ_KEYS);
    add(null, "GET /v1/keys?prefix=a/", OK, READ_KEYS);
    add(null, "DELETE /v1/keys?prefix=a/none", OK, WRITE_KEYS, READ_KEYS);
    add(null, "POST /v1/batch-get {'keys':['other/k','a/k']}", OK, READ_KEYS);
    add(null, "POST /v1/transactions {'otherwise':[{'delete':{'key':'a/k'}}]}", OK, WRITE_KEYS);
    add(null, "POST /v1/leases {'ttl_ms':600000}", OK, WRITE_KEYS);
    add(null, "GET /v1/usage?prefix=a/", OK, READ_KEYS);
    add(null, "POST /v1/usage {'prefix':'a/'}", OK, READ_KEYS);
    add(null, "GET /v1/nodes/_local/disk", OK, READ_CLUSTER);
    add(null, "GET /v1/locks?prefix=a/", OK, READ_KEYS);
    add(null, "GET /v1/leases", OK, WRITE_KEYS);
    add(null, "GET /v1/leases/$LEASE", OK, WRITE_KEYS);
    add(null, "POST /v1/leases/$LEASE/keep-alive", OK, WRITE_KEYS);
    add(null, "DELETE /v1/leases/$LEASE", OK, WRITE_KEYS);
    // A valid watch would never end, so the service rejects this one after authorizing it.
    add(null, "GET /v1/watch?prefix=a/&cursor=x", REJECTED, READ_KEYS);
    add(null, "PUT /v1/locks/a/$NEW {'lease_id':'$LEASE'}", OK, WRITE_KEYS, READ_KEYS);
    add(null, "PUT /v1/lock?name=a/$NEW {'lease_id':'$LEASE'}", OK, WRITE_KEYS, READ_KEYS);
    add(null, "GET /v1/lock?name=a/$NEW", REJECTED, READ_KEYS);
    add(null, "DELETE /v1/lock?name=a/$NEW&lease_id=$LEASE", OK, WRITE_KEYS, READ_KEYS);
    add(null, "GET /v1/locks/a/$NEW", REJECTED, READ_KEYS);
    add(null, "DELETE /v1/locks/a/$NEW?lease_id=$LEASE", OK, WRITE_KEYS, READ_KEYS);
  }

  private void httpDocuments() {
    add(null, "GET /v1/collections", OK);
    add(null, "PUT /v1/collections/$NEW {}", OK, ADMIN_COLLECTIONS);
    add(null, "PATCH /v1/collections/$OLD {'add_indexes':['n']}", OK, ADMIN_COLLECTIONS);
    admin(null, "PUT /v1/collections/$NEW {'dimension':2,'embedder':{'url':'http://e/v1'}}", OK);
    add(null, "DELETE /v1/collections/$OLD", OK, ADMIN_COLLECTIONS);
    add(null, "PUT /v1/aliases/$NEW {'collection':'$OLD'}", OK, ADMIN_COLLECTIONS);
    add(null, "DELETE /v1/aliases/$NEW", REJECTED, ADMIN_COLLECTIONS);
    // Any grant on a collection reveals its definition, so this one has no grants.
    admin(null, "GET /v1/collections/none", REJECTED);
    String docs = " /v1/collections/docs";
    Need[] both = {READ_DOCUMENTS, WRITE_DOCUMENTS};
    for (String document : List.of(docs + "/documents/d", docs + "/document?id=d")) {
      add(null, "GET" + document, OK, READ_DOCUMENTS);
      add(null, "PUT" + document + " {}", OK, WRITE_DOCUMENTS);
      add(null, "PATCH" + document + " {'set':{'n':1}}", OK, both);
      add(null, "DELETE" + document, OK, WRITE_DOCUMENTS);
    }
    for (String read :
        List.of("/get {'ids':['d']}", "/query {}", "/count {}", "/search {'vector':[1,0]}")) {
      add(null, "POST" + docs + read, OK, READ_DOCUMENTS);
    }
    add(null, "POST" + docs + "/documents {'documents':[{'id':'d'}]}", OK, WRITE_DOCUMENTS);
    add(null, "POST" + docs + "/delete {'ids':['d']}", OK, WRITE_DOCUMENTS);
    add(null, "PUT" + docs + "/documents/d {'if_absent':true}", FAILED, both);
    add(null, "POST" + docs + "/update {'ids':['d'],'set':{'n':1}}", OK, both);
    add(null, "POST" + docs + "/delete {'filter':{'n':2}}", OK, both);
    add(null, "POST" + docs + "/delete {'ids':['d'],'filter':{'n':2}}", OK, both);
  }

  private void httpAdministration() {
    add(null, "GET /v1/auth/whoami", OK);
    for (String path :
        List.of(
            "cluster",
            "cluster/elections",
            "cluster/activity",
            "cluster/top",
            "cluster/clients",
            "cluster/watches",
            "backups",
            "replication",
            "nodes",
            "nodes/_local",
            "nodes/n1",
            "nodes/n1/ok-to-stop")) {
      add(null, "GET /v1/" + path, OK, READ_CLUSTER);
    }
    for (String request :
        List.of(
            "GET /v1/cluster/scrub",
            "GET /v1/debug/config",
            "GET /v1/debug/threads",
            "DELETE /v1/nodes/n1/drain",
            "GET /v1/nodes/_local/resync",
            "POST /v1/nodes/_local/compact",
            "DELETE /v1/nodes/_local/staged-backup",
            "GET /v1/nodes/_local/rollbacks",
            "GET /v1/nodes/n1/rollbacks",
            "GET /v1/auth",
            "POST /v1/auth/users {'name':'$NEW'}",
            "POST /v1/auth/roles {'name':'$NEW'}",
            "POST /v1/auth/tokens {'user':'admin'}")) {
      admin(null, request, OK);
    }
    String grants = " {'grants':[{'permission':'read','cluster':true}]}";
    for (String request :
        List.of(
            "POST /v1/backups {'initialize':true}",
            "PUT /v1/cluster/leader {'node':'n9'}",
            "POST /v1/cluster/recover {'dry_run':true}",
            "POST /v1/cluster/restore {'term':1,'index':1}",
            "POST /v1/cluster/scrub {'node':'n9'}",
            "POST /v1/replication/promote {'node':'n9','dry_run':true}",
            "PUT /v1/replication/mode {'mode':''}",
            "PUT /v1/replication/auto-failover {'enabled':true,'dry_run':true}",
            "POST /v1/nodes {'address':'x','role':'none'}",
            "DELETE /v1/nodes/n9",
            "POST /v1/nodes/n9/promote",
            "POST /v1/nodes/n9/demote",
            "PUT /v1/nodes/n9/drain",
            "POST /v1/nodes/n9/resync",
            "PUT /v1/nodes/n9/staged-backup {'repository':'r','backup':'b','term':1,'index':1}",
            "GET /v1/nodes/_local/rollbacks/none",
            "GET /v1/nodes/n1/rollbacks/none",
            "PUT /v1/nodes/_local/replication-settings {'role':'none'}",
            "POST /v1/cluster/isolate-leader {'duration_ms':0}",
            "POST /v1/mirrors/_local/promote {'dry_run':true}",
            "PATCH /v1/auth {'enabled':false}",
            "DELETE /v1/auth/users/none",
            "PUT /v1/auth/users/none/roles/admin",
            "DELETE /v1/auth/users/none/roles/admin",
            "PUT /v1/auth/users/none/limits {}",
            "DELETE /v1/auth/roles/none",
            "POST /v1/auth/roles/none/add-grants" + grants,
            "POST /v1/auth/roles/none/remove-grants" + grants,
            "DELETE /v1/auth/tokens/0000000000000000")) {
      admin(null, request, REJECTED);
    }
    admin(null, "GET /v1/debug/logs", REJECTED); // The node is not a standalone server.
    admin(null, "PUT /v1/nodes/_local/log-level {'level':'info'}", REJECTED);
    add(null, "GET /v1/nodes/_local/log-level", REJECTED, READ_CLUSTER);
    admin(null, "POST /v1/cluster/step-down", OK);
  }

  /** Adds an operation that can be sent alone or in a transaction. */
  private void step(String operation, Need... needs) {
    write(operation, OK, needs);
    branches(operation, needs);
  }

  private void branches(String step, Need... needs) {
    write("transaction { then { get { key: 'other/k' } } then { " + step + " } }", OK, needs);
    write("transaction { otherwise { " + step + " } }", OK, needs);
  }

  private void write(String operation, String result, Need... needs) {
    String write = "operation { " + operation + " }";
    add(KvGrpc.getWriteMethod(), write, result, needs);
    add(KvGrpc.getStreamMethod(), "requests { id: 1 write { " + write + " } }", result, needs);
  }

  private void read(String read, Need... needs) {
    add(KvGrpc.getReadMethod(), read, OK, needs);
    add(KvGrpc.getStreamMethod(), "requests { id: 1 read { " + read + " } }", OK, needs);
  }

  private void admin(@Nullable MethodDescriptor<?, ?> method, String request, String result) {
    add(method, request, result, ADMIN_CLUSTER);
  }

  private void add(
      @Nullable MethodDescriptor<?, ?> method, String request, String result, Need... needs) {
    all.add(new Case(method, request, Set.of(needs), result));
  }
}
