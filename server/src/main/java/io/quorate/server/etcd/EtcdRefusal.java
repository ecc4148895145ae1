package io.quorate.server.etcd;

import io.quorate.server.rpc.RpcMethod;
import io.quorate.server.rpc.RpcService;
import org.jspecify.annotations.Nullable;

/** Stands in for etcd's API on a node that does not serve it, without loading its protocol. */
public record EtcdRefusal(String reason) implements RpcService {
  public static final EtcdRefusal DISABLED =
      new EtcdRefusal(
          "etcd's API is off; set etcd.enabled: true on all members, or start a local cluster with"
              + " `quorate up --etcd`");
  public static final EtcdRefusal MIRROR =
      new EtcdRefusal("a mirror does not serve etcd's API; connect to a member of the cluster");

  @Override
  public @Nullable RpcMethod find(String name) {
    return name.startsWith("/v3")
            || name.equals("/version")
            || name.startsWith("etcdserverpb.")
            || name.startsWith("v3")
        ? RpcMethod.refusing(EtcdError.unsupported(reason))
        : null;
  }
}
