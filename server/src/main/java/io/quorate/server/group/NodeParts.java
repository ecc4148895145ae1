package io.quorate.server.group;

import io.quorate.proto.v1.BackupStatus;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.disk.DiskGuard;
import io.quorate.server.link.HelloClientGrpc;
import io.quorate.server.ratis.RatisHost;
import io.quorate.server.rpc.GroupChannels;
import io.quorate.server.topology.NodeProfile;
import io.quorate.server.topology.bootstrap.HelloService;
import io.quorate.server.topology.identity.DataDirectory;
import io.quorate.server.transfer.TransferConfig;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What the groups of a node share.
 *
 * @param members channels to the members of the node's cluster, by address
 * @param checkpointBytesSent since the start
 * @param backups the state of the backup schedule; empty if there is none
 * @param checkpointBytesReceived since the node started; a resync reopens the group
 * @param removed told why, once, when the cluster says that it removed this node
 */
public record NodeParts(
    NodeConfig config,
    NodeProfile profile,
    DataDirectory directory,
    DiskGuard disk,
    RatisHost ratis,
    GroupChannels members,
    HelloClientGrpc helloClient,
    HelloService hello,
    TransferConfig transfer,
    Rollbacks rollbacks,
    LongSupplier checkpointBytesSent,
    Supplier<Optional<BackupStatus>> backups,
    LongAdder checkpointBytesReceived,
    Consumer<String> removed) {}
