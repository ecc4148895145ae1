package io.quorate.server.node.group;

import io.quorate.proto.v1.SettingsStatus;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.backup.BackupScheduler;
import io.quorate.server.backup.archive.Archiver;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.bootstrap.DiscoveryService;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.peer.GrpcHelloClient;
import io.quorate.server.ratis.RaftServerHost;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.request.load.LoadTracker;
import io.quorate.server.rpc.GroupScopedChannels;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.server.storage.state.AuthPolicyStore;
import io.quorate.server.tracing.Tracing;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The node-wide components that all groups of a node share.
 *
 * @param members the channels to the members of the node's cluster, by address
 * @param logBytesReceived the number of log bytes that groups which are now closed received
 * @param snapshotsReceived the snapshots received since the node started; kept here because a
 *     resync reopens the group
 * @param exit ends the process so that it is restarted; does nothing in an embedded node
 */
public record NodeContext(
    NodeConfig config,
    Supplier<SettingsStatus> settings,
    TransportSecurity security,
    Authorizer authorizer,
    ProcessResources process,
    Tracing tracing,
    LoadTracker load,
    NodeProfile profile,
    DataDirectory directory,
    AuthPolicyStore policies,
    DiskSpaceMonitor disk,
    Ticker ticker,
    RaftServerHost ratis,
    GroupScopedChannels members,
    GrpcHelloClient helloClient,
    DiscoveryService hello,
    TransferConfig transfer,
    RollbackStore rollbacks,
    SnapshotServer snapshots,
    BackupScheduler backups,
    Archiver archiver,
    LongAdder logBytesReceived,
    SnapshotFetcher.Totals snapshotsReceived,
    BooleanSupplier isWarmingUp,
    Runnable exit,
    RemovalListener removalListener) {
  /** Is notified once when the cluster reports that it has removed this node. */
  public interface RemovalListener {
    void onRemoved(String reason);
  }
}
