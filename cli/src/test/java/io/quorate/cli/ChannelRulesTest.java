package io.quorate.cli;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks the shipped classes of all modules, which only this module has on its class path. */
class ChannelRulesTest {
  /** The static factories and constructors of channel builders, in both copies of gRPC. */
  private static final String FACTORY =
      ".*io\\.grpc\\..*(ChannelBuilder\\.(for[A-Z]\\w*|<init>)|\\.newChannelBuilder\\w*)\\(.*";

  /** Any other channel would depend on the name server, and would use the JVM's proxy. */
  @Test
  void channelsComeOnlyFromTheClassesThatApplyTheResolver() {
    var shipped =
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("/io/quorate/etcd/proto/"))
            .withImportOption(location -> !location.contains("/io/quorate/proto/"))
            .withImportOption(location -> !location.contains("/org/apache/ratis/ratis-"))
            .importPackages("io.quorate", "org.apache.ratis");
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.(rpc\\.GrpcTls|ratis\\.RatisTls|internal\\.ChannelSecurity)")
        .should()
        .accessTargetWhere(
            describe(
                "the target creates a channel builder",
                (JavaAccess<?> access) -> access.getTarget().getFullName().matches(FACTORY)))
        .check(shipped);
  }
}
