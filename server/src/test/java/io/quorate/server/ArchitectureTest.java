package io.quorate.server;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Holds the borders between packages. A failure means "discuss", not "add an exclusion". */
class ArchitectureTest {
  /** Of the engine and the server, without tests and generated messages. */
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(location -> !location.contains("/io/quorate/proto/"))
          .importPackages("io.quorate");

  @Test
  void packagesHaveAnOrder() {
    slices().matching("io.quorate.(**)").should().beFreeOfCycles().check(CLASSES);
  }

  @Test
  void raftStaysBehindItsAdapters() {
    noClasses()
        .that()
        .resideOutsideOfPackages("io.quorate.ratis..", "io.quorate.server.raft.ratis..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.ratis..")
        .check(CLASSES);
  }

  @Test
  void grpcStaysBehindItsAdapters() {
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
  void luceneStaysBehindTheIndexesOfVectors() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.server.storage.index..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.lucene..")
        .check(CLASSES);
  }

  @Test
  void jettyStaysBehindTheHttpPort() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.server.transport.http..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.eclipse.jetty..")
        .check(CLASSES);
  }
}
