package io.quorate.consumer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.client.QuorateClient;
import io.quorate.harness.os.PortAllocator;
import io.quorate.testkit.ClusterControl;
import io.quorate.testkit.QuorateCluster;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the programs in {@code src/test/applications} on class paths that Maven has resolved. */
@QuorateCluster(nodes = 1, tls = true, settings = "preset=ci")
@Timeout(300)
class ClassPathsIT {
  private static final Path ETCD =
      Path.of("../../chaos-tests/target/debian/etcd-server/usr/bin/etcd");
  private static final String VERSION = System.getProperty("quorate.version");
  private static final String CLIENT = "io.quorate:quorate-client-shaded:" + VERSION;
  private static final String JETCD = "io.etcd:jetcd-core:0.8.5";

  /** The dependencies of each project, in the order of their declaration. */
  private static final Map<String, List<String>> PROJECTS =
      Map.of(
          "alone", List.of(CLIENT),
          "jetcd-first", List.of(JETCD, CLIENT),
          "jetcd-last", List.of(CLIENT, JETCD),
          "protobuf", List.of("com.google.protobuf:protobuf-java:3.25.5", CLIENT),
          "embedded",
              List.of(
                  "io.quorate:quorate-embedded:" + VERSION,
                  CLIENT,
                  "ch.qos.logback:logback-classic:1.6.6"),
          "testkit",
              List.of(
                  "io.quorate:quorate-testkit:" + VERSION,
                  CLIENT,
                  "org.slf4j:slf4j-simple:2.0.20",
                  "org.junit.jupiter:junit-jupiter:6.1.3",
                  "org.junit.platform:junit-platform-launcher:6.1.3"));

  @TempDir private static Path root;

  @BeforeAll
  static void resolveDependencies() throws Exception {
    var modules = new StringBuilder();
    for (var project : PROJECTS.entrySet()) {
      var dependencies = new StringBuilder();
      for (String dependency : project.getValue()) {
        dependencies.append("<dependency>").append(coordinates(dependency)).append("</dependency>");
      }
      writePom(root.resolve(project.getKey()), "<dependencies>" + dependencies + "</dependencies>");
      modules.append("<module>").append(project.getKey()).append("</module>");
    }
    writePom(root, "<packaging>pom</packaging><modules>" + modules + "</modules>");
    Programs.maven(
        root,
        "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
        "-Dmdep.outputFile=classpath");
    // The local repository may also hold jars from earlier builds, even of the same version.
    var built = QuorateClient.class.getProtectionDomain().getCodeSource().getLocation();
    assertThat(Files.mismatch(clientJar(), Path.of(built.toURI()))).isEqualTo(-1);
  }

  @Test
  void theClientDependsOnlyOnApisAndAnnotations() throws IOException {
    assertThat(jars("alone"))
        .map(jar -> jar.getFileName().toString().replaceFirst("-\\d.*", ""))
        .containsExactlyInAnyOrder(
            "quorate-client-shaded",
            "slf4j-api",
            "opentelemetry-api",
            "opentelemetry-context",
            "opentelemetry-common",
            "jspecify",
            "error_prone_annotations");
  }

  @Test
  void theClientContainsNoForeignClassesOrResources() throws IOException {
    assertThat(files(clientJar()))
        .contains("META-INF/LICENSE", "META-INF/LICENSE.md", "META-INF/NOTICE.txt")
        .filteredOn(file -> !file.matches("io/quorate/(client|history|shaded)/.*"))
        .filteredOn(file -> !file.matches("META-INF/(services/|native/(lib)?)io.quorate.shaded.*"))
        .filteredOn(
            file -> !file.matches("META-INF/(MANIFEST|LICENSE|NOTICE|THIRD|license/|maven/).*"))
        .isEmpty();
  }

  /** The jar omits parts of its libraries. This follows the class names in the constant pools. */
  @Test
  void theClientContainsEveryClassThatItCanReach() throws IOException {
    // An inlined constant leaves an unused entry for its class, which shading does not relocate.
    var className = Pattern.compile("io/quorate/(client|history|shaded)/[\\w/$]+");
    var pending = new ArrayDeque<>(List.of("io/quorate/client/QuorateClient"));
    var seen = new HashSet<>(pending);
    try (var jar = FileSystems.newFileSystem(clientJar())) {
      while (!pending.isEmpty()) {
        var names =
            className.matcher(
                Files.readString(jar.getPath(pending.remove() + ".class"), ISO_8859_1));
        while (names.find()) {
          if (seen.add(names.group())) pending.add(names.group());
        }
      }
    }
    assertThat(seen).contains("io/quorate/shaded/org/bouncycastle/openssl/PEMParser");
  }

  @Test
  void theApiMentionsNoShadedType() throws IOException {
    var arguments = new ArrayList<>(List.of("-protected", "-cp", clientJar().toString()));
    for (String file : files(clientJar())) {
      if (file.matches("io/quorate/client/(recipes/)?[\\w$]+\\.class"))
        arguments.add(file.replace(".class", ""));
    }
    assertThat(runTool("javap", arguments.toArray(String[]::new)).lines())
        .anyMatch(line -> line.contains("interface io.quorate.client.Kv"))
        .filteredOn(line -> line.contains("io.quorate.shaded"))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"jetcd-first", "jetcd-last"})
  void theClientRunsNextToJetcd(String project, ClusterControl cluster, @TempDir Path data)
      throws Exception {
    assertThat(ETCD).as("etcd, which chaos-tests/lab/install-tools installs").exists();
    int port = PortAllocator.block();
    String url = "http://127.0.0.1:" + port;
    Process etcd =
        Programs.start(
            data,
            ETCD.toAbsolutePath().toString(),
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url,
            "--listen-peer-urls=http://127.0.0.1:" + (port + 1));
    try {
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(Programs.output(data)).contains("ready to serve client"));
      assertThat(run(Programs.java17(), project, "WithJetcd", connectionString(cluster), url))
          .contains("copied hello from etcd on Java 17");
    } finally {
      etcd.destroyForcibly().waitFor();
    }
  }

  @Test
  void theClientRunsNextToProtobuf3(ClusterControl cluster) throws Exception {
    assertThat(run(Programs.java17(), "protobuf", "WithProtobuf", connectionString(cluster)))
        .contains("parsed hello on Java 17", "protobuf-java-3.25.5.jar");
  }

  /** Without the library, the client would silently fall back to the JDK's slower TLS. */
  @Test
  void nettyFindsItsNativeTlsLibrary() throws ReflectiveOperationException {
    Class.forName("io.quorate.shaded.io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl")
        .getMethod("ensureAvailability")
        .invoke(null);
  }

  @ParameterizedTest
  @ValueSource(strings = {"embedded", "testkit"})
  void noClassOfQuorateOccursTwice(String project) throws IOException {
    var files = new ArrayList<String>();
    for (Path jar : jars(project)) files.addAll(files(jar));
    files.removeIf(file -> !file.startsWith("io/quorate/"));
    var seen = new HashSet<String>();
    assertThat(files).isNotEmpty().filteredOn(file -> !seen.add(file)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"embedded", "testkit"})
  void aNodeHasOneVersionOfProtobufAndNoOptionalLibrary(String project) throws IOException {
    assertThat(classPath(project)).doesNotContain("awssdk", "opentelemetry-sdk");
    assertThat(
            jars(project).stream()
                .filter(jar -> jar.getFileName().toString().startsWith("protobuf-java"))
                .map(jar -> jar.getParent().getFileName())
                .distinct())
        .hasSize(1);
  }

  @Test
  void anEmbeddedNodeWorksAndLeavesLogbackUnconfigured() throws Exception {
    assertThat(run(Programs.java(), "embedded", "WithEmbeddedNode"))
        .contains("INFO is enabled: true", "read hello", "lag: OptionalLong")
        .contains("backup.repository: requires software.amazon.awssdk:apache5-client and");
  }

  @Test
  void aTestAndItsNodesUseTheirOwnLoggingProviders() throws Exception {
    assertThat(run(Programs.java(), "testkit", "WithTestKit"))
        .contains("[main] INFO application - read hello")
        .containsPattern("node: \\d{4}-\\S+Z INFO ")
        .doesNotContain("SLF4J", "INFO org.apache.ratis", "DEBUG");
  }

  private static String connectionString(ClusterControl cluster) {
    Path directory = cluster.certificateDirectory();
    return "quorate://%s/?timeout=30s&cacert=%s&tls-cert=%s&tls-key=%s"
        .formatted(
            cluster.endpoints().getFirst(),
            directory.resolve("ca.pem"),
            directory.resolve("admin.pem"),
            directory.resolve("admin-key.pem"));
  }

  /** Compiles and runs an application on a project's class path, and returns its output. */
  private static String run(String java, String project, String application, String... arguments)
      throws IOException, InterruptedException {
    Path directory = root.resolve(project);
    String classPath = directory + File.pathSeparator + classPath(project);
    String source = "src/test/applications/" + application + ".java";
    runTool("javac", "--release", "17", "-cp", classPath, "-d", directory.toString(), source);
    var command =
        new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp", classPath, application));
    command.addAll(List.of(arguments));
    Programs.run(directory, command);
    return Programs.output(directory);
  }

  private static String runTool(String name, String... arguments) {
    var output = new StringWriter();
    var writer = new PrintWriter(output);
    int status = ToolProvider.findFirst(name).orElseThrow().run(writer, writer, arguments);
    assertThat(status).as("%s", output).isZero();
    return output.toString();
  }

  private static void writePom(Path directory, String body) throws IOException {
    String id = coordinates("example:" + directory.getFileName() + ":1");
    Files.writeString(
        Files.createDirectories(directory).resolve("pom.xml"),
        "<project><modelVersion>4.0.0</modelVersion>" + id + body + "</project>");
  }

  private static String coordinates(String artifact) {
    return artifact.replaceFirst(
        "(.*):(.*):(.*)", "<groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version>");
  }

  private static String classPath(String project) throws IOException {
    return Files.readString(root.resolve(project).resolve("classpath"));
  }

  private static List<Path> jars(String project) throws IOException {
    return Stream.of(classPath(project).split(File.pathSeparator, -1)).map(Path::of).toList();
  }

  private static Path clientJar() throws IOException {
    return jars("alone").getFirst();
  }

  private static List<String> files(Path jar) throws IOException {
    try (var zip = new ZipFile(jar.toFile())) {
      return zip.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName).toList();
    }
  }
}
