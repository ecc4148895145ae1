package io.quorate.server;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/**
 * Enforces the dependency rules between packages. If a rule fails, discuss the design instead of
 * adding an exclusion.
 */
class ArchitectureTest {
  /** The classes of the engine and the server, excluding tests and generated protobuf messages. */
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("/io/quorate/proto/"))
          .importPackages("io.quorate");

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
