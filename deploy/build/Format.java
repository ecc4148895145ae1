import com.google.googlejavaformat.java.Main;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Formats or checks the Java sources, except generated ones: {@code Format check|apply ROOT}. */
class Format {
  public static void main(String[] args) throws Exception {
    var apply = args[0].equals("apply");
    var root = Path.of(args[1]);
    // deploy/build contains sources directly. In a module, format only src/; target/ is generated.
    var directories = new ArrayList<>(List.of(root.resolve("deploy/build")));
    for (var parent : List.of("", "chaos-tests", "deploy", "integrations")) {
      try (var modules = Files.list(root.resolve(parent))) {
        modules
            .map(module -> module.resolve("src"))
            .filter(Files::isDirectory)
            .forEach(directories::add);
      }
    }
    var sources = new ArrayList<String>();
    for (var directory : directories) {
      try (var files = Files.walk(directory)) {
        files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(sources::add);
      }
    }
    var out = new PrintWriter(System.out, true);
    var err = new PrintWriter(System.err, true);
    var code = 0;
    // Given several files, the formatter would take all processors from the compiler.
    for (var source : sources) {
      var line = apply ? List.of("--replace") : List.of("--dry-run", "--set-exit-if-changed");
      var arguments = Stream.concat(line.stream(), Stream.of(source)).toArray(String[]::new);
      code |= new Main(out, err, System.in).format(arguments);
    }
    if (code != 0 && !apply) {
      err.println(
          "To format these files, run: mvn -pl deploy/build process-sources -Dformat.mode=apply");
    }
    System.exit(code);
  }
}
