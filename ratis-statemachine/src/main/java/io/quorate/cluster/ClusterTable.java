package io.quorate.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.quorate.command.Bytes;
import io.quorate.command.ClusterCodec;
import io.quorate.command.Command;
import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.Configure;
import io.quorate.proto.internal.v1.RecordElection;
import io.quorate.proto.internal.v1.RegisterNode;
import io.quorate.proto.internal.v1.SetReplicas;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the replicated cluster metadata: registered nodes, election history, settings
 * and the in-sync set.
 */
public final class ClusterTable {
  /** The maximum number of election records retained. */
  public static final int MAX_ELECTIONS = 1000;

  /**
   * The maximum number of IDs of removed nodes that are remembered to keep those nodes from
   * rejoining. Older removals are forgotten.
   */
  public static final int MAX_REMOVED_IDS = 1000;

  private ClusterTable() {}

  public static void register(Command.RegisterNode node, Batch batch) {
    batch.put(
        ColumnFamily.CLUSTER,
        Keyspace.node(node.id()),
        Bytes.wrap(ClusterCodec.encode(node).toByteArray()));
  }

  public static void forget(Command.ForgetNode node, Batch batch) {
    batch.delete(ColumnFamily.CLUSTER, Keyspace.node(node.id()));
    if (node.removed()) {
      recordRemoval(Keyspace.removed(node.id()), batch);
    }
  }

  private static void recordRemoval(Bytes removalKey, Batch batch) {
    byte[] at = ByteBuffer.allocate(8).putLong(batch.index()).array();
    batch.put(ColumnFamily.CLUSTER, removalKey, Bytes.wrap(at));
    record Removal(long index, Bytes key) {}
    var removals = new ArrayList<Removal>();
    batch.scanPrefix(
        ColumnFamily.CLUSTER,
        Keyspace.REMOVED,
        (key, value) ->
            removals.add(new Removal(ByteBuffer.wrap(value.bytes().array()).getLong(), key)));
    removals.sort(Comparator.comparingLong(Removal::index));
    for (Removal old : removals.subList(0, Math.max(0, removals.size() - MAX_REMOVED_IDS))) {
      batch.delete(ColumnFamily.CLUSTER, old.key());
    }
  }

  /**
   * Deletes all cluster metadata except the settings, so that the data can be used by a new
   * cluster.
   */
  public static void clearMembership(Batch batch) {
    var keys = new ArrayList<Bytes>();
    for (Bytes prefix :
        List.of(
            Keyspace.NODES,
            Keyspace.REMOVED,
            Keyspace.ELECTIONS,
            Keyspace.TERMS,
            Keyspace.CONFIGURATION_KEY,
            Keyspace.REPLICAS_KEY)) {
      batch.scanPrefix(ColumnFamily.CLUSTER, prefix, (key, value) -> keys.add(key));
    }
    keys.forEach(key -> batch.delete(ColumnFamily.CLUSTER, key));
  }

  /** Returns whether the node with this ID is a former member that was removed or replaced. */
  public static boolean isRemoved(String id, StateReader state) {
    return state.get(ColumnFamily.CLUSTER, Keyspace.removed(id)) != null;
  }

  /** Returns all registered nodes, ordered by ID. */
  public static List<Command.RegisterNode> nodes(StateReader state) {
    var nodes = new ArrayList<Command.RegisterNode>();
    state.scanPrefix(
        ColumnFamily.CLUSTER,
        Keyspace.NODES,
        (key, value) ->
            nodes.add(ClusterCodec.decode(parse(RegisterNode.parser(), value.bytes()))));
    return nodes;
  }

  /**
   * Appends a record to the election history and deletes the oldest records beyond the limit. A
   * correction to an earlier record of the same term is appended too, and hides the original when
   * the history is read.
   *
   * @param ordinal the position of the command in its log entry
   */
  public static void recordElection(Command.RecordElection election, int ordinal, Batch batch) {
    Bytes record = Bytes.wrap(ClusterCodec.encode(election).toByteArray());
    batch.put(ColumnFamily.CLUSTER, Keyspace.election(batch.index(), ordinal), record);
    var keys = new ArrayList<Bytes>();
    batch.scanPrefix(ColumnFamily.CLUSTER, Keyspace.ELECTIONS, (key, value) -> keys.add(key));
    for (Bytes old : keys.subList(0, Math.max(0, keys.size() - MAX_ELECTIONS))) {
      batch.delete(ColumnFamily.CLUSTER, old);
    }
  }

  /**
   * Returns the most recent elections, newest first. If a term has several records, only the latest
   * is returned.
   */
  public static List<Command.RecordElection> elections(StateReader state, int limit) {
    var byTerm = new TreeMap<Long, Command.RecordElection>();
    state.scanPrefix(
        ColumnFamily.CLUSTER,
        Keyspace.ELECTIONS,
        (key, value) -> {
          var election = ClusterCodec.decode(parse(RecordElection.parser(), value.bytes()));
          byTerm.put(election.term(), election);
          return true;
        });
    return byTerm.descendingMap().values().stream().limit(limit).toList();
  }

  public static ReplicatedSettings configure(
      Command.Configure change, ReplicatedSettings current, Batch batch) {
    ReplicatedSettings settings = current.with(change);
    Bytes stored = Bytes.wrap(ClusterCodec.encode(settings.asCommand()).toByteArray());
    batch.put(ColumnFamily.CLUSTER, Keyspace.SETTINGS_KEY, stored);
    return settings;
  }

  public static ReplicatedSettings settings(StateReader state) {
    Bytes stored = state.get(ColumnFamily.CLUSTER, Keyspace.SETTINGS_KEY);
    return stored == null
        ? ReplicatedSettings.DEFAULT
        : ReplicatedSettings.DEFAULT.with(ClusterCodec.decode(parse(Configure.parser(), stored)));
  }

  public static ReplicaSet setReplicas(ReplicaSet replicas, Batch batch) {
    batch.put(
        ColumnFamily.CLUSTER,
        Keyspace.REPLICAS_KEY,
        Bytes.wrap(ClusterCodec.encode(replicas).toByteArray()));
    return replicas;
  }

  /**
   * Returns the in-sync replica set of a primary-replica cluster, or null if the cluster uses
   * ordinary Raft majority commit.
   */
  public static @Nullable ReplicaSet replicas(StateReader state) {
    Bytes stored = state.get(ColumnFamily.CLUSTER, Keyspace.REPLICAS_KEY);
    return stored == null ? null : ClusterCodec.decode(parse(SetReplicas.parser(), stored));
  }

  private static <T> T parse(Parser<T> parser, Bytes stored) {
    try {
      return parser.parseFrom(stored.array());
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptStateException("cannot decode a cluster metadata record: " + e.getMessage());
    }
  }
}
