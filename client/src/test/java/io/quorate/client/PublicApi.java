package io.quorate.client;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.lang.reflect.Modifier;
import java.util.List;

/** Finds the client's classes, for the tests of rules that apply to the whole API. */
final class PublicApi {
  static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.quorate.client");

  private PublicApi() {}

  static List<Class<?>> types() {
    return CLASSES.stream()
        .filter(type -> !type.getPackageName().endsWith(".internal"))
        .<Class<?>>map(JavaClass::reflect)
        .filter(type -> Modifier.isPublic(type.getModifiers()))
        .toList();
  }
}
