package io.quorate.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClasses;
import io.quorate.client.internal.WrappedValue;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
  private final JavaClasses classes = PublicApi.CLASSES;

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
  void publicApiDoesNotDependOnGrpcOrTheRecorder() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.quorate.client.internal..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.grpc..", "io.quorate.history..")
        .check(classes);
  }

  /** The shaded client relocates the other types. */
  @Test
  void signaturesContainNoInternalOrProtobufTypes() {
    var hidden =
        Pattern.compile(
            "(?!io\\.quorate\\.client\\.(recipes\\.)?[A-Z])\\b(io\\.quorate|io\\.grpc|com\\.google)\\.");
    var signatures =
        PublicApi.types().stream()
            .flatMap(type ->
                Stream.of(
                        Stream.of(type.getMethods()).map(Method::toGenericString),
                        Stream.of(type.getConstructors()).map(Constructor::toGenericString),
                        Stream.of(type.getFields()).map(Field::toGenericString))
                    .flatMap(members -> members));
    assertEquals(
        List.of(),
        signatures
            .map(signature -> signature.replace(WrappedValue.class.getName() + ".", ""))
            .filter(hidden.asPredicate())
            .toList());
  }

  /** A new component would break the callers of a constructor, and the patterns of a record. */
  @Test
  void onlyExceptionsAndValuesOfAFixedShapeHavePublicConstructors() {
    var fixed =
        Set.of(
            OperationId.class,
            RestorePoint.class,
            Grant.Keys.class,
            Grant.Collections.class,
            Grant.Cluster.class,
            Consistency.Plain.class,
            Consistency.AtLeast.class,
            Consistency.Bounded.class);
    assertEquals(
        fixed,
        PublicApi.types().stream()
            .filter(type -> type.getConstructors().length > 0)
            .filter(type -> !QuorateException.class.isAssignableFrom(type))
            .collect(toSet()));
  }
}
