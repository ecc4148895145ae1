package io.quorate.engine;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Test;

/**
 * Checks that the engine is a deterministic function of its state, and that features depend on the
 * batch but not on each other.
 */
class ArchitectureTest {
  private static final JavaClasses CLASSES = classes();

  private static JavaClasses classes() {
    // Class names are sufficient, and resolving them in third-party jars is slow.
    ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);
    return new ClassFileImporter()
        .importUrl(Engine.class.getProtectionDomain().getCodeSource().getLocation());
  }

  @Test
  void engineDoesNotDependOnNetworkConsensusClocksOrRandomness() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.ratis..")
        // Its threads only read, while the apply thread waits for them.
        .and()
        .doNotHaveSimpleName("ParallelReader")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "org.apache.ratis..",
            "io.grpc..",
            "io.opentelemetry..",
            "io.quorate.ratis..",
            "java.time..",
            "java.util.random..")
        .orShould()
        .dependOnClassesThat()
        .belongToAnyOf(
            Random.class,
            SecureRandom.class,
            SplittableRandom.class,
            ThreadLocalRandom.class,
            UUID.class,
            HashMap.class,
            Thread.class)
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "getenv")
        .orShould()
        .callMethod(System.class, "getenv", String.class)
        .orShould()
        .callMethod(Math.class, "random")
        .check(CLASSES);
  }

  /** Lucene's sums depend on the CPU, and on whether the node was started with the Vector API. */
  @Test
  void stateAndScoresDoNotDependOnSimdArithmetic() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.apache.lucene..", "jdk.incubator.vector..")
        .check(CLASSES);
  }

  @Test
  void featuresDoNotDependOnEachOther() {
    slices()
        .matching("io.quorate.(*)..")
        .should()
        .notDependOnEachOther()
        .ignoreDependency(
            alwaysTrue(),
            resideInAnyPackage(
                "io.quorate.command..",
                "io.quorate.store..",
                "io.quorate.proto..",
                "io.quorate.text.."))
        .ignoreDependency(
            resideInAnyPackage("io.quorate.engine..", "io.quorate.ratis.."), alwaysTrue())
        .check(CLASSES);
  }

  @Test
  void packagesHaveNoCycles() {
    slices().matching("io.quorate.(*)..").should().beFreeOfCycles().check(CLASSES);
  }
}
