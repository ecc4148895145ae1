package io.quorate.cli;

import io.quorate.json.Json;
import java.io.IOException;
import java.util.Properties;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

@Command(
    name = "version",
    description = "Shows the Quorate version, Git commit and Java version.",
    footer = {"", "Example:", "  quorate version -o json"})
final class VersionCommand extends Subcommand implements IVersionProvider {
  @Override
  public Integer call() throws IOException {
    var build = build();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("version", build.getProperty("git.build.version"))
                  .add("commit", build.getProperty("git.commit.id.full"))
                  .add("java", Runtime.version().toString()));
    } else {
      output().line(line(build));
    }
    return ExitCode.OK;
  }

  @Override
  public String[] getVersion() throws IOException {
    return new String[] {line(build())};
  }

  private static String line(Properties build) {
    var commit = build.getProperty("git.commit.id.abbrev", "");
    return "quorate "
        + build.getProperty("git.build.version")
        + (commit.isEmpty() ? "" : " (" + commit + ")")
        + " on Java "
        + Runtime.version().feature();
  }

  // Read the build information from git.properties, which the build writes into the server jar.
  private static Properties build() throws IOException {
    var properties = new Properties();
    try (var file = Main.class.getResourceAsStream("/git.properties")) {
      if (file != null) properties.load(file);
    }
    return properties;
  }
}
