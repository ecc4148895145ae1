<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.quorate</groupId>
  <artifactId>quorate</artifactId>
  <version>1.0.0-rc.3</version>
  <packaging>pom</packaging>
  <name>Quorate</name>
  <description>A replicated key-value, document and vector store</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The Quorate authors</name>
    </developer>
  </developers>

  <modules>
    <module>integrations/bom</module>
    <module>deploy/build</module>
    <module>chaos-tests/support</module>
    <module>proto</module>
    <module>proto/etcd</module>
    <module>ratis-statemachine</module>
    <module>server</module>
    <module>client</module>
    <module>integrations/client-shaded</module>
    <module>integrations/embedded</module>
    <module>harness</module>
    <module>cli</module>
    <module>integrations/testkit</module>
    <module>integrations</module>
    <module>bench</module>
    <module>chaos-tests</module>
    <module>chaos-tests/fuzz</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2027-01-09T00:00:00Z</project.build.outputTimestamp>
    <!-- The severity of Error Prone's DefaultLocale check, which the state machine turns on. -->
    <default.locale.check>OFF</default.locale.check>
    <!-- The modules that support Java 17 override this. -->
    <maven.compiler.release>25</maven.compiler.release>
    <!-- With only C1, the code cache would default to 48 MB, which a JVM that runs many test classes fills. The server's limits derive
         from the heap size, which must therefore not depend on the machine. JDK 17 has no compact headers, and only Linux has huge pages. -->
    <test.jvm.base>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UseSerialGC -XX:MetaspaceSize=256m -Xms512m -Xmx2g
      -XX:+IgnoreUnrecognizedVMOptions -XX:+UseCompactObjectHeaders -XX:+UseTransparentHugePages</test.jvm.base>
    <!-- Further JVM arguments for tests. The Java 17 modules clear this property, because JDK 17 does not
         know the second option. -->
    <test.jvm.args>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</test.jvm.args>
    <!-- The modules with a public API set this to check their Javadoc. Tags that only repeat a name may be missing. -->
    <javadoc.checks>none</javadoc.checks>
    <skipTests>false</skipTests>
    <!-- JUnit tag expressions that select the *Test and *IT classes of a tier. The profiles below override them. -->
    <unit.tags>none()</unit.tags>
    <it.tags>smoke</it.tags>
    <!-- How many *IT classes run at a time, unless they are tagged "serial". -->
    <it.forks>2</it.forks>
    <!-- Whether the build fails if it selects no *IT class in chaos-tests. -->
    <it.required>true</it.required>
    <unit.skip>${skipTests}</unit.skip>
    <japicmp.skip>${skipTests}</japicmp.skip>
    <!-- The modules that support Java 17 set this to a phase, in which the integration profile repeats their tests on JDK 17. -->
    <jdk17.tests.phase>none</jdk17.tests.phase>
    <!-- The phase in which quorate-client-shaded is shaded. The quick profile skips that step. -->
    <shade.phase>package</shade.phase>
    <!-- The seed of all randomized tests. -Dquorate.seed=random picks a new one, which the tests print. -->
    <quorate.seed>1</quorate.seed>
    <!-- In the default tier, the slowest randomized tests use smaller counts; see TestScale. -->
    <quorate.tier>default</quorate.tier>
    <!-- The time limit of a test method without its own @Timeout. -->
    <test.timeout>20 m</test.timeout>
    <!-- If true, no AOT cache is recorded, and programs start more slowly unless the existing caches are still valid. -->
    <quorate.aot.skip>false</quorate.aot.skip>
    <!-- Recording the cache for nodes pays off in the tests, but not for the launcher's first cluster. -->
    <quorate.aot.nodes.skip>${quorate.aot.skip}</quorate.aot.nodes.skip>

    <grpc.version>1.86.0</grpc.version>
    <protobuf.version>4.37.1</protobuf.version>
    <!-- The code generator versions. Generated code needs runtime libraries of the same version or newer, and applications may use
         older libraries than this build: Spring Boot 4.1.0 has gRPC 1.80.0 and protobuf 4.34.2. (protoc 4.33.6 is published for
         Linux only.) -->
    <protoc.version>4.33.5</protoc.version>
    <grpc.generator.version>1.80.0</grpc.generator.version>
    <jetcd.version>0.8.7</jetcd.version>
    <ratis.version>3.3.1</ratis.version>
    <jackson.version>2.23.1</jackson.version>
    <jmh.version>1.37</jmh.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <exec-maven-plugin.version>3.8.1</exec-maven-plugin.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- The modules of this project. -->
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-client-shaded</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-etcd-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-ratis-statemachine</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-embedded</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-harness</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-test-support</artifactId>
        <version>${project.version}</version>
      </dependency>

      <!-- The RPC transport between clients and nodes, and between nodes. -->
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- The encoding of RPC messages and log entries. -->
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>

      <!-- Guava is a transitive dependency. It is pinned because gRPC requires both its -android and -jre flavors. -->
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>33.8.0-jre</version>
      </dependency>

      <!-- Encrypts backups. -->
      <dependency>
        <groupId>com.google.crypto.tink</groupId>
        <artifactId>tink</artifactId>
        <version>1.24.0</version>
      </dependency>

      <!-- Parses PEM files and issues certificates. -->
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bc-jdk18on-bom</artifactId>
        <version>1.87</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- JSON support in the client. gRPC already depends on Gson. -->
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>2.15.0</version>
      </dependency>

      <!-- The Ratis server, including BaseStateMachine. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <!-- The Ratis StateMachine and RaftServer interfaces. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server-api</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <!-- The Ratis transport between peers. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-grpc</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <!-- The Ratis client, which is the API for membership changes and leadership transfers. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-client</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <!-- Common Ratis types, such as IDs, properties and terms. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-common</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <!-- The interface through which Ratis reports its metrics. -->
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-metrics-api</artifactId>
        <version>${ratis.version}</version>
      </dependency>

      <!-- The storage engine of the state machine. -->
      <dependency>
        <groupId>org.rocksdb</groupId>
        <artifactId>rocksdbjni</artifactId>
        <version>11.14.0</version>
      </dependency>
      <!-- Vector and full-text indexes. All three modules need the same version. -->
      <dependency>
        <groupId>org.apache.lucene</groupId>
        <artifactId>lucene-core</artifactId>
        <version>10.6.1</version>
      </dependency>
      <!-- Word splitting, stemming and stop words. Read docs/development/design/documents.md before upgrading. -->
      <dependency>
        <groupId>org.apache.lucene</groupId>
        <artifactId>lucene-analysis-common</artifactId>
        <version>10.6.1</version>
      </dependency>
      <!-- Unicode segmentation and folding for the text analyzer. Read docs/development/design/documents.md before upgrading. -->
      <dependency>
        <groupId>org.apache.lucene</groupId>
        <artifactId>lucene-analysis-icu</artifactId>
        <version>10.6.1</version>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson.dataformat</groupId>
        <artifactId>jackson-dataformat-csv</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <!-- Reads Parquet for `doc import` without Hadoop. The next two libraries are the most common Parquet compression codecs. -->
      <dependency>
        <groupId>dev.hardwood</groupId>
        <artifactId>hardwood-core</artifactId>
        <version>1.1.0.Final</version>
      </dependency>
      <dependency>
        <groupId>org.xerial.snappy</groupId>
        <artifactId>snappy-java</artifactId>
        <version>1.1.10.13</version>
      </dependency>
      <dependency>
        <groupId>com.github.luben</groupId>
        <artifactId>zstd-jni</artifactId>
        <version>1.6.0-3</version>
      </dependency>
      <!-- Backup repositories on S3. -->
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>bom</artifactId>
        <version>2.61.10</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- 128-bit hashes of records, for the state digest. -->
      <dependency>
        <groupId>com.dynatrace.hash4j</groupId>
        <artifactId>hash4j</artifactId>
        <version>0.32.0</version>
      </dependency>

      <!-- JSON support for the CLI and the HTTP API. -->
      <dependency>
        <groupId>com.fasterxml.jackson.core</groupId>
        <artifactId>jackson-databind</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <!-- Parses the server's YAML configuration file. -->
      <dependency>
        <groupId>com.fasterxml.jackson.dataformat</groupId>
        <artifactId>jackson-dataformat-yaml</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <!-- Exports metrics in the Prometheus text format. -->
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-registry-prometheus</artifactId>
        <version>1.18.1</version>
      </dependency>
      <!-- The web console's component, template and chart libraries, which the browser loads as ES modules. -->
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>preact</artifactId>
        <version>10.28.0</version>
      </dependency>
      <dependency>
        <groupId>org.mvnpm</groupId>
        <artifactId>htm</artifactId>
        <version>3.1.1</version>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>uplot</artifactId>
        <version>1.6.30</version>
      </dependency>
      <!-- Traces. The client uses only the API. -->
      <dependency>
        <groupId>io.opentelemetry</groupId>
        <artifactId>opentelemetry-bom</artifactId>
        <version>1.69.1</version>
        <scope>import</scope>
        <type>pom</type>
      </dependency>
      <!-- The HTTP server. Only Jetty's core is used: Javalin would add 31 jars and half as much startup time again (docs/development/design/apis.md). -->
      <dependency>
        <groupId>org.eclipse.jetty</groupId>
        <artifactId>jetty-server</artifactId>
        <version>12.1.16</version>
      </dependency>
      <!-- CLI parsing: subcommands, options, help and completion. -->
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>4.7.7</version>
      </dependency>

      <!-- Line editing for `quorate shell`. Only the line reader is used, without native code. -->
      <dependency>
        <groupId>org.jline</groupId>
        <artifactId>jline-reader</artifactId>
        <version>4.7.1</version>
        <exclusions>
          <exclusion>
            <groupId>org.jline</groupId>
            <artifactId>jline-native</artifactId>
          </exclusion>
        </exclusions>
      </dependency>

      <!-- The logging API that Quorate and Ratis use. -->
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>2.0.20</version>
      </dependency>
      <!-- The logging backend. -->
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>1.6.10</version>
      </dependency>
      <!-- @NullMarked and @Nullable, checked by NullAway. -->
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>1.0.1</version>
      </dependency>
      <!-- @GuardedBy and @CheckReturnValue, checked by Error Prone. -->
      <dependency>
        <groupId>com.google.errorprone</groupId>
        <artifactId>error_prone_annotations</artifactId>
        <version>${errorprone.version}</version>
      </dependency>

      <!-- Latency histograms of the load generator, free of coordinated omission. -->
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>2.2.2</version>
      </dependency>
      <!-- Microbenchmarks. -->
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>

      <!-- The test framework. -->
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>6.1.3</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- Lets tests wait for a condition with a timeout instead of sleeping. -->
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>4.4.1</version>
      </dependency>
      <!-- Enforces the dependency rules between packages in tests. -->
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>1.5.1</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <!-- Dependencies of every module. -->
  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
          <configuration>
            <protoc>${protoc.version}</protoc>
            <plugins>
              <plugin kind="binary-maven">
                <groupId>io.grpc</groupId>
                <artifactId>protoc-gen-grpc-java</artifactId>
                <version>${grpc.generator.version}</version>
                <!-- Omits @Generated, which would require javax.annotation. -->
                <options>@generated=omit</options>
              </plugin>
            </plugins>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>generate</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-toolchains-plugin</artifactId>
          <version>3.3.0</version>
        </plugin>
        <!-- Enabled by the modules that applications depend on. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>3.5.0</version>
          <executions>
            <execution>
              <id>sources</id>
              <goals>
                <goal>jar-no-fork</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <executions>
            <execution>
              <id>javadoc</id>
              <goals>
                <goal>jar</goal>
              </goals>
              <configuration>
                <doclint>none</doclint>
                <quiet>true</quiet>
                <excludePackageNames>*.internal</excludePackageNames>
                <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
              </configuration>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>enforce</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>3.10</version>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>[25,26)</version>
                  <message>Quorate must be built with JDK 25. Install it, and set JAVA_HOME to its directory.</message>
                </requireJavaVersion>
                <!-- dependencyConvergence is not used, because gRPC and Guava require different versions of annotation jars. -->
                <requireUpperBoundDeps/>
                <banDuplicatePomDependencyVersions/>
                <bannedDependencies>
                  <message>quorate-cli may only be launched (runtime or test scope); move shared code to harness or checker</message>
                  <excludes>
                    <exclude>io.quorate:quorate-cli:*:jar:compile</exclude>
                    <exclude>io.quorate:quorate-cli:*:jar:provided</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>

      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <parameters>true</parameters>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.5.0</version>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <version>3.5.1</version>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <argLine>${test.jvm.base} ${test.jvm.args}</argLine>
          <!-- Uses two forks, because the tests spend half of their time waiting for node timeouts. -->
          <forkCount>2</forkCount>
          <!-- Starts with the slow tests of the search indexes, which would otherwise finish alone. -->
          <runOrder>reversealphabetical</runOrder>
          <groups>${unit.tags}</groups>
          <skipTests>${unit.skip}</skipTests>
          <systemPropertyVariables>
            <quorate.seed>${quorate.seed}</quorate.seed>
            <quorate.tier>${quorate.tier}</quorate.tier>
            <!-- Selects the port region in TestPorts. Without the leading zero, Maven would evaluate the placeholder to null before
                 Surefire replaces it. -->
            <quorate.test.fork>0${surefire.forkNumber}</quorate.test.fork>
            <junit.jupiter.execution.timeout.testable.method.default>${test.timeout}</junit.jupiter.execution.timeout.testable.method.default>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The regular build, which runs the static analysis. -->
    <profile>
      <id>analysis</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <showWarnings>true</showWarnings>
              <compilerArgs>
                <arg>-Werror</arg>
                <!-- The classfile and path lints warn about third-party jars, and this-escape warns about every constructor that starts
                     something. -->
                <arg>-Xlint:all,-processing,-serial,-options,-exports,-requires-automatic,-classfile,-path,-this-escape</arg>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                <arg>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/target/generated-sources/.* -Xep:DefaultLocale:${default.locale.check} -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:JSpecifyMode=true</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Xdoclint:${javadoc.checks}</arg>
                    <arg>-Xdoclint/package:-io.quorate.client.internal,-io.quorate.history</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Used by deploy/build/quick. -->
    <profile>
      <id>quick</id>
      <activation>
        <property>
          <name>quick</name>
        </property>
      </activation>
      <properties>
        <enforcer.skip>true</enforcer.skip>
        <japicmp.skip>true</japicmp.skip>
        <shade.phase>none</shade.phase>
        <maven.source.skip>true</maven.source.skip>
        <maven.compiler.showWarnings>false</maven.compiler.showWarnings>
        <quorate.aot.skip>true</quorate.aot.skip>
        <quorate.aot.nodes.skip>true</quorate.aot.nodes.skip>
        <!-- The test sources to compile. javac adds the sources that they refer to. -->
        <quick.sources>**/*.java</quick.sources>
      </properties>
      <build>
        <plugins>
          <!-- Marks the module for the reanalysis profile. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution>
                <id>mark-unanalyzed</id>
                <phase>initialize</phase>
                <goals>
                  <goal>copy-resources</goal>
                </goals>
                <configuration>
                  <resources>
                    <resource>
                      <directory>${maven.multiModuleProjectDirectory}/deploy/build</directory>
                      <includes>
                        <include>unanalyzed.txt</include>
                      </includes>
                    </resource>
                  </resources>
                  <outputDirectory>${project.build.directory}</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <!-- Maven does not notice changes to the sources that javac adds, so the tests are always compiled again. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>delete-test-classes</id>
                <phase>initialize</phase>
                <goals>
                  <goal>clean</goal>
                </goals>
                <configuration>
                  <skip>${maven.test.skip}</skip>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset>
                      <directory>${project.build.testOutputDirectory}</directory>
                    </fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <testIncludes>${quick.sources}</testIncludes>
              <implicit>class</implicit>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- The static analysis runs only while classes are compiled, so a regular build first deletes the classes of a quick one. -->
    <profile>
      <id>reanalysis</id>
      <activation>
        <property>
          <name>!quick</name>
        </property>
        <file>
          <exists>target/unanalyzed.txt</exists>
        </file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>delete-unanalyzed-classes</id>
                <phase>initialize</phase>
                <goals>
                  <goal>clean</goal>
                </goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset>
                      <directory>${project.build.outputDirectory}</directory>
                    </fileset>
                    <fileset>
                      <directory>${project.build.testOutputDirectory}</directory>
                    </fileset>
                    <fileset>
                      <directory>${project.build.directory}</directory>
                      <includes>
                        <include>unanalyzed.txt</include>
                      </includes>
                    </fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- The test tiers; see docs/development/testing.md. -->
    <profile>
      <id>integration</id>
      <properties>
        <quorate.tier>integration</quorate.tier>
        <unit.tags>!soak</unit.tags>
        <it.tags>!(consensus | primary | storage | nemesis | explorer | etcd)</it.tags>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-toolchains-plugin</artifactId>
            <executions>
              <execution>
                <id>jdk-17</id>
                <phase>${jdk17.tests.phase}</phase>
                <goals>
                  <goal>select-jdk-toolchain</goal>
                </goals>
                <configuration>
                  <version>[17,18)</version>
                  <useJdk>Never</useJdk>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>jdk-17</id>
                <phase>${jdk17.tests.phase}</phase>
                <goals>
                  <goal>test</goal>
                </goals>
                <configuration>
                  <reportNameSuffix>jdk17</reportNameSuffix>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>chaos</id>
      <properties>
        <!-- -Dpart=NAME runs one part. -->
        <part>consensus | primary | storage | nemesis | explorer | etcd</part>
        <unit.skip>true</unit.skip>
        <it.tags>${part}</it.tags>
        <it.forks>1</it.forks>
      </properties>
    </profile>
    <!-- Every test of every tier at its full count, with a random seed. Takes hours. -->
    <profile>
      <id>soak</id>
      <activation>
        <property>
          <name>quorate.full</name>
          <value>true</value>
        </property>
      </activation>
      <properties>
        <unit.tags>any() | none()</unit.tags>
        <it.tags>any() | none()</it.tags>
        <it.forks>1</it.forks>
        <quorate.seed>random</quorate.seed>
        <test.timeout>12 h</test.timeout>
      </properties>
    </profile>
    <!-- The adapters for other stores, which only the benchmark scripts build. -->
    <profile>
      <id>stores</id>
      <modules>
        <module>bench/stores</module>
      </modules>
    </profile>
    <!-- Used by deploy/release/build. Maven Central requires sources and Javadoc for every jar, including the internal modules. -->
    <profile>
      <id>release</id>
      <modules>
        <module>deploy/release</module>
      </modules>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- A test that is named with -Dtest or -Dit.test runs whatever its tier. -->
    <profile>
      <id>named-test</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <quorate.tier>integration</quorate.tier>
        <unit.tags>any() | none()</unit.tags>
      </properties>
    </profile>
    <profile>
      <id>named-it</id>
      <activation>
        <property>
          <name>it.test</name>
        </property>
      </activation>
      <properties>
        <unit.skip>true</unit.skip>
        <it.tags>any() | none()</it.tags>
        <it.forks>1</it.forks>
      </properties>
    </profile>
  </profiles>
</project>
