package io.quorate.server;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.Architectures.LayeredArchitecture;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Enforces the dependency rules between packages. If a rule fails, discuss the design instead of
 * adding an exclusion.
 */
class ArchitectureTest {
  /**
   * The engine and server classes that the rules apply to. Tests and generated protobuf messages
   * are excluded.
   */
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("/io/quorate/proto/"))
          .importPackages("io.quorate");

  private static final String SERVER = "io.quorate.server";

  /** The server packages that all other server packages may depend on. */
  private static final List<String> FOUNDATION =
      List.of("api", "concurrent", "config", "logging", "security");

  /**
   * A group of server packages, and the other groups that it may depend on in addition to {@link
   * #FOUNDATION}.
   *
   * @param packages the area's packages below {@link #SERVER}, in ArchUnit's pattern syntax
   */
  private record Area(String name, List<String> packages, List<String> uses) {
    Area(String name, String packages, String uses) {
      this(name, words(packages), words(uses));
    }

    private static List<String> words(String text) {
      return text.isEmpty() ? List.of() : List.of(text.split(" ", -1));
    }
  }

  /**
   * The server's package groups, from the lowest layer to the highest. Only the peer transport
   * depends on groups that are listed after it.
   */
  private static final List<Area> AREAS =
      List.of(
          new Area("api", "api", ""),
          new Area("concurrent", "concurrent", ""),
          new Area("config", "config", ""),
          new Area("logging", "logging", ""),
          new Area("security", "security", ""),
          new Area("raft", "raft", ""),
          new Area("storage", "storage..", "raft"),
          new Area("metrics", "metrics", "raft storage"),
          new Area("ratis", "raft.ratis..", "raft storage metrics"),
          new Area("rpc", "transport.rpc", ""),
          new Area("tracing", "tracing", "rpc"),
          new Area("servers", "transport.grpc transport.http", "storage rpc"),
          new Area("peer", "transport.peer", "raft rpc cluster replication shipping"),
          new Area("request", "request..", "raft storage rpc peer"),
          new Area(
              "cluster",
              "cluster"
                  + " cluster.[admin|bootstrap|election|failover|membership|settings|stall|status]",
              "raft storage ratis peer request"),
          new Area("replication", "replication..", "raft storage ratis peer request cluster"),
          new Area("shipping", "shipping..", "raft storage rpc peer request replication"),
          new Area("backup", "backup..", "raft storage peer cluster replication shipping"),
          new Area("warmup", "cluster.warmup", "raft ratis rpc servers peer request cluster"),
          new Area(
              "node",
              "node..",
              "raft storage metrics ratis rpc servers peer request cluster replication backup"
                  + " warmup shipping tracing"));

  private static String[] qualified(List<String> packages) {
    return packages.stream().map(name -> SERVER + "." + name).toArray(String[]::new);
  }

  @Test
  void areasUseOnlyTheAreasThatTheyDeclare() {
    LayeredArchitecture layers = layeredArchitecture().consideringOnlyDependenciesInLayers();
    for (Area area : AREAS) {
      layers = layers.layer(area.name()).definedBy(qualified(area.packages()));
    }
    for (Area area : AREAS) {
      if (!FOUNDATION.contains(area.name())) {
        String[] allowed =
            Stream.concat(FOUNDATION.stream(), area.uses().stream()).toArray(String[]::new);
        layers = layers.whereLayer(area.name()).mayOnlyAccessLayers(allowed);
      }
    }
    layers
        .ensureAllClassesAreContainedInArchitectureIgnoring(SERVER)
        .check(CLASSES.that(resideInAPackage(SERVER + "..")));
  }

  @Test
  void theFoundationUsesNoOtherArea() {
    var foundation = resideInAnyPackage(qualified(FOUNDATION));
    noClasses()
        .that(foundation)
        .should()
        .dependOnClassesThat(resideInAPackage(SERVER + "..").and(not(foundation)))
        .check(CLASSES);
  }

  @Test
  void packagesAreFreeOfCycles() {
    slices().matching("io.quorate.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void onlyTheRatisAdaptersDependOnRatis() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.quorate.ratis..", "io.quorate.server.raft.ratis..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.ratis..")
        .check(CLASSES);
  }

  @Test
  void onlyTheTransportAndWarmupDependOnGrpc() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "io.quorate.server.transport.grpc..",
            "io.quorate.server.transport.rpc..",
            "io.quorate.server.transport.peer..",
            "io.quorate.server.cluster.warmup..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.grpc..")
        .check(CLASSES);
  }

  @Test
  void onlyTheIndexPackageDependsOnLucene() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.server.storage.index..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.lucene..")
        .check(CLASSES);
  }

  @Test
  void onlyTheTracingPackageDependsOnOpenTelemetry() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.server.tracing..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.opentelemetry..")
        .check(CLASSES);
  }

  @Test
  void onlyTheHttpPackageDependsOnJetty() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.server.transport.http..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.eclipse.jetty..")
        .check(CLASSES);
  }
}
