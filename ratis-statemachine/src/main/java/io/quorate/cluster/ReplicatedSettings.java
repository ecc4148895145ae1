package io.quorate.cluster;

import io.quorate.command.Command;

/**
 * The settings that affect how log entries are applied, and must therefore be replicated.
 *
 * @param changeLogOperations the maximum number of changes retained in the change log
 * @param changeLogBytes the maximum total size of the retained changes
 * @param changeLogAgeMs how long changes are retained, in cluster time
 * @param sessionTtlMs how long a session may be idle before it expires
 * @param sessionMaxResults the maximum number of unacknowledged results per session
 * @param sessionMaxBytes the maximum total size of the unacknowledged results per session
 * @param disksFull whether most disks are full, which lowers the limits of the change log
 * @param previousValues whether the change log records the previous record of each changed key
 * @param etcdApi whether the cluster serves etcd's API, and must therefore stay in consensus mode
 */
public record ReplicatedSettings(
    long changeLogOperations,
    long changeLogBytes,
    long changeLogAgeMs,
    long sessionTtlMs,
    int sessionMaxResults,
    long sessionMaxBytes,
    boolean disksFull,
    boolean previousValues,
    boolean etcdApi) {
  private static final long DAY_MS = 24L * 3600 * 1000;

  public static final ReplicatedSettings DEFAULT =
      new ReplicatedSettings(
          1_000_000, 256L << 20, DAY_MS, DAY_MS, 4096, 8L << 20, false, false, false);

  /**
   * Returns these settings with the command's values applied. A value of 0 leaves a setting
   * unchanged.
   */
  ReplicatedSettings with(Command.Configure change) {
    return new ReplicatedSettings(
        orCurrent(change.changeLogOperations(), changeLogOperations),
        orCurrent(change.changeLogBytes(), changeLogBytes),
        orCurrent(change.changeLogAgeMs(), changeLogAgeMs),
        orCurrent(change.sessionTtlMs(), sessionTtlMs),
        (int) orCurrent(change.sessionMaxResults(), sessionMaxResults),
        orCurrent(change.sessionMaxBytes(), sessionMaxBytes),
        change.disksFull(),
        change.previousValues(),
        change.etcdApi());
  }

  /** Returns whether previous values are recorded. On full disks, a delete must not copy data. */
  public boolean recordsPrevious() {
    return previousValues && !disksFull;
  }

  public Command.Configure asCommand() {
    return new Command.Configure(
        changeLogOperations,
        changeLogBytes,
        changeLogAgeMs,
        sessionTtlMs,
        sessionMaxResults,
        sessionMaxBytes,
        disksFull,
        previousValues,
        etcdApi);
  }

  private static long orCurrent(long changed, long current) {
    return changed > 0 ? changed : current;
  }
}
