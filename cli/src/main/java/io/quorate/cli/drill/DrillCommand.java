package io.quorate.cli.drill;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.drill.Drill;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import java.util.Arrays;
import picocli.CommandLine.Command;

/** {@code quorate drill}: breaks something on purpose and measures what clients see of it. */
@Command(
    name = "drill",
    description = "Breaks something on purpose, undoes it, and measures what clients see of it.",
    subcommands = {DrillCommand.ListDrills.class, DrillRunCommand.class})
public final class DrillCommand extends CommandGroup {

  @Command(
      name = "list",
      description = "Lists the drills.",
      footer = {"", "Example:", "  quorate drill list"})
  static final class ListDrills extends Subcommand {
    @Override
    public Integer call() {
      if (output().json()) {
        output().document(Arrays.stream(Drill.values()).map(ListDrills::json).toList());
        return ExitCode.OK;
      }
      var table = new Table("DRILL", "WORKS ON", "WHAT HAPPENS");
      for (var drill : Drill.values()) {
        table.row(drill, drill.needsHost() ? "local clusters" : "any cluster", drill.description());
      }
      output().text(table.toString());
      return ExitCode.OK;
    }

    private static Json.Fields json(Drill drill) {
      return Json.fields()
          .add("drill", drill.toString())
          .add("needs_host", drill.needsHost())
          .add("description", drill.description());
    }
  }
}
