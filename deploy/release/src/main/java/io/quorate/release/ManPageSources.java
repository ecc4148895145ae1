package io.quorate.release;

import io.quorate.cli.Main;
import io.quorate.cli.Terminal;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.codegen.docgen.manpage.ManPageGenerator;

/** Writes the AsciiDoc source of each command's man page to the directory in the first argument. */
public final class ManPageSources {
  private ManPageSources() {}

  public static void main(String[] arguments) throws IOException {
    var directory = Path.of(arguments[0]);
    DurableFiles.deleteTree(directory);
    var terminal = new Terminal(System.in, System.out, System.err, Map.of(), false);
    var root = Main.commandLine(terminal).getCommandSpec();
    convertFooters(root);
    System.exit(
        ManPageGenerator.generateManPage(directory.toFile(), null, new boolean[0], true, root));
  }

  /** Turns each footer into a section, because the generator omits a footer without a heading. */
  private static void convertFooters(CommandSpec command) {
    var usage = command.usageMessage();
    var text = String.join("%n", usage.footer()).replaceFirst("^(%n)+", "");
    if (!text.isEmpty() && usage.footerHeading().isEmpty()) {
      var examples = text.replaceFirst("^Examples?:%n", "");
      usage.footerHeading(examples.equals(text) ? "Notes" : "Examples");
      // In a literal block, AsciiDoc does not interpret quotes, braces or dashes.
      usage.footer("....", examples, "....");
    }
    command.subcommands().values().forEach(child -> convertFooters(child.getCommandSpec()));
  }
}
