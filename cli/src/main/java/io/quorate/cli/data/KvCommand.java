package io.quorate.cli.data;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.Subcommand;
import picocli.CommandLine.Command;

/** {@code quorate kv}: keys and values. */
@Command(
    name = "kv",
    description = "Keys and values.",
    subcommands = {
      KvPut.class,
      KvGet.class,
      KvDelete.class,
      KvDeleteRange.class,
      KvScan.class,
      KvImport.class,
      KvExport.class,
      KvVerify.class
    })
public final class KvCommand extends CommandGroup {
  /** {@code kv get KEY}, with no option of its own. */
  public static Subcommand get(String key) {
    return new KvGet(key);
  }

  /** {@code kv put KEY VALUE}, with no option of its own. */
  public static Subcommand put(String key, String value) {
    return new KvPut(key, value);
  }
}
