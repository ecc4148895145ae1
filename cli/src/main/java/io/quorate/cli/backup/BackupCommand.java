package io.quorate.cli.backup;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

@Command(
    name = "backup",
    description = "Creates, verifies, restores and prunes backups, and searches the archived log.",
    subcommands = {
      BackupCreateCommand.class,
      BackupListCommand.class,
      BackupVerifyCommand.class,
      BackupLogCommand.class,
      BackupRestoreCommand.class,
      BackupPruneCommand.class
    })
public final class BackupCommand extends CommandGroup {}
