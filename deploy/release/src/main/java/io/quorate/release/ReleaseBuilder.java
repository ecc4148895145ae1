package io.quorate.release;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * Assembles the installed files in {@code deploy/release/target/tree}, and writes the archive and
 * the SBOM to {@code deploy/release/target/dist}. Maven runs it after it has generated the man
 * pages and the SBOM.
 */
public final class ReleaseBuilder {
  /** The modules that Quorate and its libraries use. */
  private static final String REQUIRED_MODULES =
      "java.desktop,java.naming,java.net.http,java.security.jgss,java.sql,jdk.incubator.vector,"
          + "jdk.management,jdk.naming.dns,jdk.net,jdk.unsupported,jdk.zipfs";

  /** The modules for Java agents, remote JMX, jcmd and Flight Recorder. */
  private static final String DIAGNOSTIC_MODULES =
      "java.instrument,jdk.management.agent,jdk.jcmd,jdk.jfr";

  private static final Path JDK = Path.of(System.getProperty("java.home"));

  private final Path project;
  private final String version;
  private final String architecture;
  private final Instant timestamp;
  private final Path target;
  private final Path tree;
  private final Path home;
  private final Path runtime;
  private final Path documentation;

  private ReleaseBuilder(Path project, String version, String architecture, Instant timestamp) {
    this.project = project;
    this.version = version;
    this.architecture = architecture;
    this.timestamp = timestamp;
    target = project.resolve("deploy/release/target");
    tree = target.resolve("tree");
    home = tree.resolve("lib/quorate");
    runtime = home.resolve("runtime");
    documentation = tree.resolve("share/doc/quorate");
  }

  /**
   * Takes the project directory, the version, the Debian architecture, the modification time of all
   * files, and the package's maintainer.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    var builder =
        new ReleaseBuilder(
            Path.of(arguments[0]).toRealPath(),
            arguments[1],
            arguments[2],
            Instant.parse(arguments[3]));
    builder.build();
    builder.writeDebianChangelog(arguments[4]);
  }

  private void build() throws IOException, InterruptedException {
    DurableFiles.deleteTree(tree);
    var name = "quorate-%s-linux-%s".formatted(version, architecture);
    var dist = Files.createDirectories(target.resolve("dist"));
    linkRuntime();
    var libraries = copyApplication();
    copyDocumentation();
    writeSbomAndLicenses(libraries);
    Files.copy(documentation.resolve("sbom.cdx.json"), dist.resolve(name + ".cdx.json"));
    writeCompletion();
    // The JVM rejects an AOT cache if the modification time of a jar has changed, so the times
    // must be those that the archive and the package store.
    normalizeAttributes();
    recordAotCaches();
    normalizeAttributes();
    run(
        new ProcessBuilder(
            "tar",
            "--create",
            "--use-compress-program=xz -3 --threads=0",
            "--sort=name",
            "--owner=0",
            "--group=0",
            "--numeric-owner",
            "--transform=s,^tree," + name + ",",
            "--file=" + dist.resolve(name + ".tar.xz"),
            "--directory=" + target,
            "tree"));
  }

  private void linkRuntime() throws IOException, InterruptedException {
    if (Files.isSymbolicLink(JDK.resolve("lib/security/cacerts"))) {
      var message =
          JDK
              + " uses this machine's CA certificates, which the packages would include; build a"
              + " release with a JDK from its vendor's archive";
      if (isTaggedRelease()) throw new IOException(message);
      System.err.println("WARNING: " + message);
    }
    var linked = target.resolve("runtime");
    DurableFiles.deleteTree(linked);
    run(
        new ProcessBuilder(
            JDK.resolve("bin/jlink").toString(),
            "--add-modules=" + REQUIRED_MODULES + "," + DIAGNOSTIC_MODULES,
            "--no-header-files",
            "--no-man-pages",
            "--output=" + linked));
    // Copying replaces the symbolic links in legal/, which jdeb does not support.
    copy(linked, runtime);
  }

  /**
   * Returns whether the commit has the tag of this version. The version alone does not identify a
   * build for publishing, because the nightly tests and users build the same version.
   */
  private boolean isTaggedRelease() throws IOException, InterruptedException {
    var describe =
        new ProcessBuilder("git", "describe", "--tags", "--exact-match", "--match=v" + version)
            .directory(project.toFile())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    return describe.start().waitFor() == 0;
  }

  /** Returns the copied libraries. */
  private List<Path> copyApplication() throws IOException {
    for (var script : List.of("quorate", "quorate-server")) {
      copy(project.resolve(script), tree.resolve("bin").resolve(script));
    }
    for (var options : List.of("server.options", "commands.options")) {
      copy(project.resolve("cli").resolve(options), home.resolve(options));
    }
    var built = project.resolve("cli/target");
    copy(built.resolve("quorate.jar"), home.resolve("quorate.jar"));
    var nativeLibraries = new NativeLibraries(architecture, runtime);
    var libraries = new ArrayList<Path>();
    // The build's lib directory may also contain libraries from earlier builds.
    try (var jar = new JarFile(home.resolve("quorate.jar").toFile())) {
      for (var name : jar.getManifest().getMainAttributes().getValue("Class-Path").split(" ", -1)) {
        copy(built.resolve(name), home.resolve(name));
        nativeLibraries.moveFrom(home.resolve(name));
        libraries.add(home.resolve(name));
      }
    }
    return libraries;
  }

  private void copyDocumentation() throws IOException, InterruptedException {
    copy(project.resolve("LICENSE"), tree.resolve("LICENSE"));
    copy(project.resolve("deploy/release/README.txt"), tree.resolve("README.txt"));
    for (var name : List.of("README.md", "CHANGELOG.md", "docs")) {
      copy(project.resolve(name), documentation.resolve(name));
    }
    try (var entries = Files.newDirectoryStream(project.resolve("deploy"))) {
      for (var entry : entries) {
        if (!entry.endsWith("build") && !entry.endsWith("release")) {
          copy(entry, documentation.resolve(project.relativize(entry)));
        }
      }
    }
    try (var pages = Files.newDirectoryStream(target.resolve("man"), "*.1")) {
      for (var page : pages) {
        gzip(Files.readString(page), tree.resolve("share/man/man1/" + page.getFileName()));
      }
    }
  }

  private void writeSbomAndLicenses(List<Path> libraries) throws IOException {
    var json = new ObjectMapper();
    var sbom = json.readTree(target.resolve("bom.json").toFile());
    // JLine's POM links to BSD-3-Clause. See findings/cyclonedx-reads-bsd-3-as-bsd-4.sh.
    for (var component : sbom.path("components")) {
      if (component.path("group").asText().equals("org.jline")) {
        ((ObjectNode) component)
            .putArray("licenses")
            .addObject()
            .putObject("license")
            .put("id", "BSD-3-Clause");
      }
    }
    var purl = "pkg:generic/openjdk@" + Runtime.version().toString().replace("+", "%2B");
    var jdk =
        sbom.withArrayProperty("components")
            .addObject()
            .put("type", "platform")
            .put("bom-ref", purl)
            .put("publisher", System.getProperty("java.vendor"))
            .put("name", "openjdk")
            .put("version", Runtime.version().toString())
            .put("purl", purl);
    jdk.putArray("licenses")
        .addObject()
        .put("expression", "GPL-2.0-only WITH Classpath-exception-2.0");
    Files.writeString(
        documentation.resolve("THIRD-PARTY.txt"), ThirdPartyLicenses.of(sbom, libraries));
    // The SBOM would otherwise repeat a license's text for every library.
    for (var license : sbom.findValues("license")) {
      ((ObjectNode) license).remove("text");
    }
    json.writerWithDefaultPrettyPrinter()
        .writeValue(documentation.resolve("sbom.cdx.json").toFile(), sbom);
  }

  private void writeCompletion() throws IOException, InterruptedException {
    var directory = Files.createDirectories(tree.resolve("share/bash-completion/completions"));
    run(
        java("-jar", "quorate.jar", "--completion")
            .redirectOutput(directory.resolve("quorate").toFile()));
  }

  /**
   * Records the caches with the bundled runtime, which is the only one that accepts them. The
   * options for commands are those in {@code cli/pom.xml}. The cache for {@code quorate up} is
   * omitted to save space.
   */
  private void recordAotCaches() throws IOException, InterruptedException {
    var jar = home.resolve("quorate.jar").toString();
    run(
        new ProcessBuilder(
                project.resolve("deploy/build/record-classes").toString(),
                runtime.resolve("bin/java").toString(),
                jar,
                "server.options")
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(target.resolve("server-aot.log").toFile()));
    run(
        java(
                "-XX:TieredStopAtLevel=1",
                "-cp",
                jar,
                "io.quorate.cli.local.AotTrainingCommands",
                "@commands.options",
                "-XX:-AOTAdapterCaching",
                "-Xlog:aot=error",
                "-XX:AOTCacheOutput=commands.aot")
            .redirectErrorStream(true)
            .redirectOutput(target.resolve("commands-aot.log").toFile()));
  }

  /** Makes the permissions and times independent of the umask and the time of the build. */
  private void normalizeAttributes() throws IOException {
    try (var files = Files.walk(tree)) {
      for (var file : files.toList()) {
        var mode = Files.isExecutable(file) ? "rwxr-xr-x" : "rw-r--r--";
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
        Files.setLastModifiedTime(file, FileTime.from(timestamp));
      }
    }
  }

  private void writeDebianChangelog(String maintainer) throws IOException, InterruptedException {
    var date =
        DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss Z", Locale.US)
            .format(timestamp.atOffset(ZoneOffset.UTC));
    gzip(
        """
        quorate (%s) unstable; urgency=medium

          * See /usr/share/doc/quorate/CHANGELOG.md.

         -- %s  %s
        """
            .formatted(version.replace('-', '~').toLowerCase(Locale.ROOT), maintainer, date),
        target.resolve("changelog"));
  }

  private ProcessBuilder java(String... arguments) {
    var java = runtime.resolve("bin/java").toString();
    return new ProcessBuilder(Stream.concat(Stream.of(java), Stream.of(arguments)).toList())
        .directory(home.toFile());
  }

  private static void run(ProcessBuilder command) throws IOException, InterruptedException {
    var log = command.redirectOutput().file();
    if (log == null) command.redirectOutput(ProcessBuilder.Redirect.INHERIT);
    var status = command.redirectError(ProcessBuilder.Redirect.INHERIT).start().waitFor();
    if (status != 0) {
      throw new IOException(
          "%s exited with status %d%s"
              .formatted(command.command(), status, log == null ? "" : "; see " + log));
    }
  }

  /** Copies a file or a directory tree, and replaces links to files with their contents. */
  private static void copy(Path source, Path destination) throws IOException {
    try (var files = Files.walk(source)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        var copy = destination.resolve(source.relativize(file));
        Files.createDirectories(copy.resolveSibling(""));
        Files.copy(file, copy);
      }
    }
  }

  /** Writes {@code FILE.gz} with the maximum compression, as Debian policy requires. */
  private static void gzip(String text, Path file) throws IOException, InterruptedException {
    Files.createDirectories(file.resolveSibling(""));
    Files.writeString(file, text);
    run(new ProcessBuilder("gzip", "--best", "--no-name", "--force", file.toString()));
  }
}
