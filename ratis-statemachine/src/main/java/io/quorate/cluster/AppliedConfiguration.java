package io.quorate.cluster;

import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The last Raft configuration entry that a member has applied. It is part of the state, so that
 * every snapshot carries the configuration of its index (Raft dissertation, section 5.1).
 *
 * <p>Mirrors and the replay of an archive do not update it. Their states can only start a new
 * cluster or a new epoch, and neither uses an earlier configuration.
 *
 * @param position the position of the configuration entry
 * @param members the voters and learners, in the encoding of the Raft library
 */
public record AppliedConfiguration(TermIndex position, Bytes members) {
  private static final int POSITION_BYTES = 2 * Long.BYTES;

  public static Optional<AppliedConfiguration> load(StateReader state) {
    Bytes stored = state.get(ColumnFamily.CLUSTER, Keyspace.CONFIGURATION_KEY);
    if (stored == null) {
      return Optional.empty();
    }
    ByteBuffer header = ByteBuffer.wrap(stored.array());
    var position = new TermIndex(header.getLong(), header.getLong());
    return Optional.of(new AppliedConfiguration(position, stored.from(POSITION_BYTES)));
  }

  public void store(Batch batch) {
    ByteBuffer header =
        ByteBuffer.allocate(POSITION_BYTES).putLong(position.term()).putLong(position.index());
    batch.put(
        ColumnFamily.CLUSTER,
        Keyspace.CONFIGURATION_KEY,
        Bytes.wrap(header.array()).concat(members));
  }
}
