package io.quorate.server.rpc;

import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.server.api.Caller;
import io.quorate.server.config.ReplicationSettingsStore;

/**
 * The administrative requests that a node serves itself, over gRPC and HTTP, even while its Raft
 * group is not running. The methods may block. Those that receive the caller confirm the access
 * control policy if the request needs it.
 */
public interface NodeHandlers {
  /** Saves replication settings given as JSON, or throws ConfigException if they are invalid. */
  ReplicationSettingsStore.Reply configure(String json);

  /** Promotes a replica, or changes the replication mode. */
  PromotionReply promote(PromotionRequest request, Caller caller);

  /** Serves a request about the writes that were rolled back after a failover. */
  RollbackReply rollbacks(RollbackRequest request, Caller caller);

  /** Measures the parts of this node's data directory. */
  DirectoryUsage measureDisk();

  /** Compacts this node's database, and then measures the data directory. */
  DirectoryUsage compactDisk();

  /** Starts to replace this node's data, or reports the progress. */
  ResyncReply resync(ResyncRequest request, Caller caller);

  PromoteMirrorReply promoteMirror(PromoteMirrorRequest request, Caller caller);
}
