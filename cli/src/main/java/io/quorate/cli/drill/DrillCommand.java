package io.quorate.cli.drill;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.drill.Drill;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import java.util.Arrays;
import picocli.CommandLine.Command;

/**
 * Groups the {@code quorate drill} commands, which inject faults and measure their effect on
 * clients.
 */
@Command(
    name = "drill",
    description = "Injects a fault, reverts it, and measures the effect on clients.",
    subcommands = {DrillCommand.DrillListCommand.class, DrillRunCommand.class})
public final class DrillCommand extends CommandGroup {

  @Command(
      name = "list",
      description = "Lists the available drills.",
      footer = {"", "Example:", "  quorate drill list"})
  static final class DrillListCommand extends Subcommand {
    @Override
    public Integer call() {
      if (output().json()) {
        output().document(Arrays.stream(Drill.values()).map(DrillListCommand::json).toList());
        return ExitCode.OK;
      }
      var table = new Table("DRILL", "WORKS ON", "DESCRIPTION");
      for (var drill : Drill.values()) {
        table.row(drill, drill.needsHost() ? "local clusters" : "any cluster", drill.description());
      }
      output().text(table.toString());
      return ExitCode.OK;
    }

    private static Json.Fields json(Drill drill) {
      return Json.fields()
          .add("drill", drill.toString())
          .add("requires_host", drill.needsHost())
          .add("description", drill.description());
    }
  }
}
