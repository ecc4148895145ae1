package io.quorate.server;

import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.Architectures.LayeredArchitecture;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.ClientLimiter;
import java.util.ArrayList;
import java.util.List;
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
          .withImportOption(location -> !location.contains("/io/quorate/etcd/proto/"))
          .withImportOption(location -> !location.contains("/io/quorate/proto/"))
          .importPackages("io.quorate");

  private static final String SERVER = "io.quorate.server";

  /**
   * The server's top-level packages, from the lowest layer to the highest. A package may depend
   * only on the layers before its own.
   */
  private static final List<List<String>> LAYERS =
      List.of(
          List.of("api", "config"),
          List.of("concurrent", "logging"),
          List.of("security", "raft"),
          List.of("admission"),
          List.of("storage", "rpc"),
          List.of("metrics", "tracing", "peer"),
          List.of("ratis", "request"),
          List.of("cluster", "replication"),
          List.of("health", "shipping"),
          List.of("backup", "admin"),
          List.of("grpc", "http", "etcd"),
          List.of("warmup"),
          List.of("node"),
          List.of("mirror"));

  @Test
  void packagesUseOnlyLowerLayers() {
    LayeredArchitecture layers = layeredArchitecture().consideringOnlyDependenciesInLayers();
    List<String> lower = new ArrayList<>();
    for (List<String> layer : LAYERS) {
      for (String name : layer) {
        layers = layers.layer(name).definedBy(SERVER + "." + name + "..");
        layers =
            lower.isEmpty()
                ? layers.whereLayer(name).mayNotAccessAnyLayer()
                : layers.whereLayer(name).mayOnlyAccessLayers(lower.toArray(String[]::new));
      }
      lower.addAll(layer);
    }
    layers
        .ensureAllClassesAreContainedInArchitectureIgnoring(SERVER)
        .check(CLASSES.that(resideInAPackage(SERVER + "..")));
  }

  @Test
  void onlyAdmissionCountsCalls() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SERVER + ".admission..")
        .should()
        .accessTargetWhere(
            target(owner(type(Authorizer.class)))
                .and(target(nameMatching("countRequest|openCall|watch")))
                .or(
                    target(owner(type(ClientLimiter.class)))
                        .and(target(nameMatching("ofCalls|ofHealthWatches")))))
        .check(CLASSES);
  }

  @Test
  void onlyTheWiringLooksUpWhatAProcessShares() {
    noClasses()
        .that()
        .resideOutsideOfPackages(SERVER, SERVER + ".node")
        .should()
        .accessTargetWhere(target(nameMatching("ofThisProcess")))
        .check(CLASSES);
  }

  @Test
  void onlyTheWiringDependsOnTheEtcdAdapter() {
    noClasses()
        .that()
        .resideOutsideOfPackages(SERVER + ".etcd..", SERVER + ".node..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(SERVER + ".etcd..")
        .check(CLASSES);
  }

  @Test
  void onlyTheEtcdAdapterDependsOnItsProtocol() {
    noClasses()
        .that()
        .resideOutsideOfPackage(SERVER + ".etcd..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.quorate.etcd.proto..")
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
        .resideOutsideOfPackages("io.quorate.ratis..", "io.quorate.server.ratis..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.ratis..")
        .check(CLASSES);
  }

  @Test
  void onlyTheGrpcAdaptersDependOnGrpc() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "io.quorate.net..",
            "io.quorate.server.admin..",
            "io.quorate.server.grpc..",
            "io.quorate.server.rpc..",
            "io.quorate.server.peer..",
            "io.quorate.server.warmup..")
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
        .resideOutsideOfPackage("io.quorate.server.http..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.eclipse.jetty..")
        .check(CLASSES);
  }
}
