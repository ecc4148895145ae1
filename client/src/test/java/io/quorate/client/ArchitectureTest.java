package io.quorate.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
  private final JavaClasses classes =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.quorate.client");

  @Test
  void recipesUseOnlyThePublicApi() {
    noClasses()
        .that()
        .resideInAPackage("io.quorate.client.recipes")
        .should()
        .dependOnClassesThat()
        .resideOutsideOfPackages(
            "io.quorate.client",
            "io.quorate.client.recipes",
            "java..",
            "org.jspecify..",
            "org.slf4j")
        .check(classes);
  }

  @Test
  void publicApiDoesNotDependOnGrpcProtobufOrTheRecorder() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.client.internal..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.grpc..", "io.quorate.proto..", "com.google.protobuf..", "io.quorate.history..")
        .check(classes);
  }
}
