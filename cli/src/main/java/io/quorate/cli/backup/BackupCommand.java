package io.quorate.cli.backup;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** Groups the {@code quorate backup} subcommands. */
@Command(
    name = "backup",
    description = "Creates, verifies, restores and prunes backups.",
    subcommands = {
      BackupCreate.class,
      BackupList.class,
      BackupVerify.class,
      BackupRestore.class,
      BackupPrune.class
    })
public final class BackupCommand extends CommandGroup {}
