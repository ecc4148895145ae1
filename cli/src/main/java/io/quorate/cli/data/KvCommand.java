package io.quorate.cli.data;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.Subcommand;
import picocli.CommandLine.Command;

@Command(
    name = "kv",
    description = "Reads and writes keys.",
    subcommands = {
      KvPutCommand.class,
      KvGetCommand.class,
      KvDeleteCommand.class,
      KvScanCommand.class,
      KvImportCommand.class,
      KvExportCommand.class,
      KvVerifyCommand.class
    })
public final class KvCommand extends CommandGroup {
  /** Returns the command for {@code kv get KEY} with default options. */
  public static Subcommand get(String key) {
    return new KvGetCommand(key);
  }

  /** Returns the command for {@code kv put KEY VALUE} with default options. */
  public static Subcommand put(String key, String value) {
    return new KvPutCommand(key, value);
  }
}
