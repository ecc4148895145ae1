package io.quorate.server;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Enforces which tests may start a node or a Ratis server; see docs/development/testing.md. */
class TestRulesTest {
  private static final JavaClasses TESTS =
      new ClassFileImporter().importPath(Path.of("target", "test-classes"));

  @Test
  void theDefaultTierStartsNoRatisServer() {
    noClasses()
        .that()
        .haveSimpleNameEndingWith("Test")
        .and()
        .areNotAnnotatedWith(Tag.class)
        .should()
        .accessClassesThat(nameMatching(".*\\.((Standalone)?Raft(Server)?Host|RatisLog)"))
        .check(TESTS);
  }

  @Test
  void noTestAssemblesItsOwnNodeOrInterceptors() {
    noClasses()
        .should()
        .callConstructorWhere(
            target(owner(nameMatching(".*\\.(node\\.Node|RaftServerHost\\$HostedGroup)"))))
        .orShould()
        .accessClassesThat(nameMatching(".*\\.ServerNodes"))
        .check(TESTS);
  }
}
