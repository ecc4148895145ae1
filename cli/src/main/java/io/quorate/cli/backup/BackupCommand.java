package io.quorate.cli.backup;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** {@code quorate backup}. */
@Command(
    name = "backup",
    description = "Backups that are proved to restore: make, check, restore, and delete them.",
    subcommands = {
      BackupCreate.class,
      BackupList.class,
      BackupVerify.class,
      BackupRestore.class,
      BackupPrune.class
    })
public final class BackupCommand extends CommandGroup {}
