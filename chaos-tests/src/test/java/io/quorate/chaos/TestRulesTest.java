package io.quorate.chaos;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.server.ServerNodes;
import io.quorate.server.node.Node;
import io.quorate.server.ratis.RatisGroup;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Enforces which tests may start nodes, and how; see docs/development/testing.md. */
class TestRulesTest {
  private static final JavaClasses TESTS =
      new ClassFileImporter().importPath(Path.of("target", "test-classes"));

  @Test
  void onlyIntegrationTestsStartNodes() {
    noClasses()
        .that()
        .haveNameMatching(".*(?<!TestRules)Test(\\$.*)?")
        .should()
        .dependOnClassesThat(
            belongToAnyOf(ClusterBuilder.class, ReusableCluster.class, Quorate.class))
        .check(TESTS);
  }

  @Test
  void noTestAssemblesItsOwnNode() {
    noClasses()
        .should()
        .accessClassesThat(belongToAnyOf(ServerNodes.class))
        .orShould()
        .callConstructorWhere(target(owner(belongToAnyOf(Node.class, RatisGroup.class))))
        .check(TESTS);
  }

  @Test
  void onlyTheTestsOfTheEmbeddedApiUseIt() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.e2e.embedded")
        // It starts a node in another class loader.
        .and()
        .haveNameNotMatching(".*\\.NextRelease(\\$.*)?")
        .should()
        .callMethod(Quorate.class, "embedded")
        .check(TESTS);
  }
}
