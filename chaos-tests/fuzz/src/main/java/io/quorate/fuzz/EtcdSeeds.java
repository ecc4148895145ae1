package io.quorate.fuzz;

import io.grpc.MethodDescriptor;
import io.quorate.etcd.proto.AuthGrpc;
import io.quorate.etcd.proto.ClusterGrpc;
import io.quorate.etcd.proto.ElectionGrpc;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.MaintenanceGrpc;
import io.quorate.etcd.proto.WatchGrpc;
import io.quorate.etcd.proto.lock.LockGrpc;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Valid requests for a method of etcd's API, in the format of {@link GrpcSeeds}. Both the gRPC
 * target and the HTTP target use them.
 *
 * @param path the method's path on the JSON gateway
 */
record EtcdSeeds(MethodDescriptor<?, ?> method, String path, List<String> requests) {
  private static final Pattern LOCK_ERROR =
      Pattern.compile("(etcdserver|election|mutex): |field must be provided");

  /** All supported methods. The node must refuse the others. */
  static final List<EtcdSeeds> ALL =
      List.of(
          of(
              KVGrpc.getRangeMethod(),
              "kv/range",
              "key: 'NAME/a' serializable: true",
              "KEYS limit: 1 sort_order: DESCEND sort_target: VALUE min_mod_revision: 1",
              "KEYS revision: 9"),
          of(
              KVGrpc.getPutMethod(),
              "kv/put",
              "key: 'NAME/b' value: 'v' lease: 7 prev_kv: true",
              "key: 'NAME/a' ignore_value: true ignore_lease: true prev_kv: true"),
          of(
              KVGrpc.getDeleteRangeMethod(),
              "kv/deleterange",
              "key: 'NAME/a' range_end: 'NAME/c' prev_kv: true"),
          of(
              KVGrpc.getTxnMethod(),
              "kv/txn",
              "compare {KEYS target: MOD result: GREATER} success {request_range {KEYS revision:"
                  + " 9}}",
              "compare {key: 'app/a' target: LEASE lease: 7} success {request_put {key: 'app/b'}}"
                  + " failure {request_txn {success {request_range {KEYS}}"
                  + " success {request_delete_range {key: 'NAME/b' prev_kv: true}}}}"),
          of(KVGrpc.getCompactMethod(), "kv/compaction", "revision: 3 physical: true"),
          of(
              WatchGrpc.getWatchMethod(),
              "watch",
              "create_request {KEYS start_revision: 9 prev_kv: true fragment: true watch_id: 1}",
              "create_request {key: 'NAME/a' filters: NOPUT progress_notify: true}",
              "cancel_request {watch_id: 1}",
              "progress_request {}"),
          of(LeaseGrpc.getLeaseGrantMethod(), "lease/grant", "ID: 7 TTL: 60", "TTL: 1"),
          of(LeaseGrpc.getLeaseRevokeMethod(), "lease/revoke", "ID: 7"),
          of(LeaseGrpc.getLeaseKeepAliveMethod(), "lease/keepalive", "ID: 7"),
          of(
              LeaseGrpc.getLeaseTimeToLiveMethod(),
              "lease/timetolive",
              "ID: 7 keys: true",
              "ID: 8 keys: true"),
          of(LeaseGrpc.getLeaseLeasesMethod(), "lease/leases", ""),
          of(
              LockGrpc.getLockMethod(),
              "lock/lock",
              "name: 'NAME/e' lease: 7",
              "name: 'NAME/e' lease: 8"),
          of(LockGrpc.getUnlockMethod(), "lock/unlock", "key: 'NAME/e/7'", "key: 'NAME/e/8'"),
          of(
              ElectionGrpc.getCampaignMethod(),
              "election/campaign",
              "name: 'NAME/e' lease: 7 value: 'v'"),
          of(ElectionGrpc.getProclaimMethod(), "election/proclaim", "LEADER value: 'w'"),
          of(ElectionGrpc.getResignMethod(), "election/resign", "LEADER"),
          of(ElectionGrpc.getLeaderMethod(), "election/leader", "name: 'NAME'"),
          of(ElectionGrpc.getObserveMethod(), "election/observe", "name: 'NAME'"),
          of(ClusterGrpc.getMemberListMethod(), "cluster/member/list", "linearizable: true"),
          of(MaintenanceGrpc.getStatusMethod(), "maintenance/status", ""),
          of(MaintenanceGrpc.getAlarmMethod(), "maintenance/alarm", "action: GET"),
          of(MaintenanceGrpc.getDefragmentMethod(), "maintenance/defragment", ""),
          of(AuthGrpc.getAuthStatusMethod(), "auth/status", ""),
          of(AuthGrpc.getAuthenticateMethod(), "auth/authenticate", "name: 'u' password: 'p'"));

  private static EtcdSeeds of(MethodDescriptor<?, ?> method, String path, String... requests) {
    var lines =
        String.join("\n", requests)
            .replace("KEYS", "key: 'NAME/' range_end: 'NAME0'")
            .replace("LEADER", "leader {name: 'NAME/e' key: 'NAME/e/7' lease: 7}");
    return new EtcdSeeds(method, "/v3/" + path, GrpcSeeds.expand("%s", lines + "\n"));
  }

  /**
   * Returns whether a response has an error of Lock or Election. etcd reports those with the code
   * UNKNOWN, or HTTP status 500, although they are not internal errors.
   */
  static boolean isLockError(String response) {
    return LOCK_ERROR.matcher(response).find();
  }

  /** Returns whether a call of one of etcd's methods may succeed for a role. */
  static boolean mayCall(Role role, MethodDescriptor<?, ?> method) {
    if (method.equals(ClusterGrpc.getMemberListMethod())) return true;
    if (method.equals(KVGrpc.getCompactMethod())
        || method.equals(MaintenanceGrpc.getDefragmentMethod())) {
      return role == Role.ADMIN;
    }
    return (role == Role.ADMIN || role == Role.RESTRICTED)
        && ALL.stream().anyMatch(seeds -> seeds.method.equals(method));
  }
}
