package io.quorate.history;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/**
 * Enforces the package's dependency rules. If this test fails, discuss the design instead of adding
 * an exclusion.
 */
class ArchitectureTest {
  @Test
  void dependsOnlyOnTheJdk() {
    var classes =
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.quorate.history");
    classes()
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            "io.quorate.history..", "java..", "org.jspecify..", "com.google.errorprone..")
        .check(classes);
  }
}
