package io.quorate.kv;

import io.quorate.command.KeyValue;
import io.quorate.proto.v1.OperationResult;
import org.jspecify.annotations.Nullable;

/** Callbacks through which key-value writes update leases and the change log. */
public interface KvChangeListener {
  /** Returns why the current command may not attach keys to a lease, or null if it may. */
  @Nullable OperationResult checkAttach(long leaseId);

  /**
   * Called after a key is written.
   *
   * @param previousLeaseId the lease that the key was attached to before the write, or 0 if there
   *     was none
   */
  void put(KeyValue record, long previousLeaseId);

  /**
   * Called after a key is deleted, with the deleted record but without its value.
   *
   * @param expired whether the cause is that the key's lease or time to live has expired
   */
  void deleted(KeyValue record, boolean expired);
}
