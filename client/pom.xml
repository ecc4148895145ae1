<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.quorate</groupId>
    <artifactId>quorate</artifactId>
    <version>0.2.0-SNAPSHOT</version>
  </parent>
  <artifactId>quorate-client</artifactId>
  <name>Quorate: client</name>
  <description>The Java client</description>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <test.jvm.args></test.jvm.args>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-tls</artifactId>
    </dependency>
    <!-- Needed for history recording. This module has no dependencies of its own. -->
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-history</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <!-- Without this, gRPC pulls in Guava's Android flavor, and applications would run with a different Guava than the tests. -->
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The build fails if the Javadoc of the public API is incomplete or malformed. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <compilerArgs combine.children="append">
                <arg>-Xdoclint:all/protected</arg>
                <arg>-Xdoclint/package:-io.quorate.client.internal</arg>
              </compilerArgs>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <!-- Tests the client with the oldest supported library versions, which are those of Spring Boot 4.1.0. -->
          <execution>
            <id>oldest-libraries</id>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <test>OldestLibrariesTest</test>
              <forkCount>1</forkCount>
              <systemPropertyVariables>
                <quorate.oldest.protobuf>4.34.2</quorate.oldest.protobuf>
                <quorate.oldest.grpc>1.80.0</quorate.oldest.grpc>
              </systemPropertyVariables>
              <classpathDependencyExcludes>
                <classpathDependencyExclude>com.google.protobuf:*</classpathDependencyExclude>
                <classpathDependencyExclude>io.grpc:*</classpathDependencyExclude>
              </classpathDependencyExcludes>
              <additionalClasspathDependencies>
                <additionalClasspathDependency>
                  <groupId>com.google.protobuf</groupId>
                  <artifactId>protobuf-java</artifactId>
                  <version>4.34.2</version>
                </additionalClasspathDependency>
                <additionalClasspathDependency>
                  <groupId>io.grpc</groupId>
                  <artifactId>grpc-netty-shaded</artifactId>
                  <version>1.80.0</version>
                </additionalClasspathDependency>
                <additionalClasspathDependency>
                  <groupId>io.grpc</groupId>
                  <artifactId>grpc-protobuf</artifactId>
                  <version>1.80.0</version>
                </additionalClasspathDependency>
                <additionalClasspathDependency>
                  <groupId>io.grpc</groupId>
                  <artifactId>grpc-stub</artifactId>
                  <version>1.80.0</version>
                </additionalClasspathDependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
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

  <profiles>
    <!-- Repeats the unit tests on JDK 17, the oldest Java version that this module supports. -->
    <profile>
      <id>integration</id>
      <properties>
        <unit.tags>any() | none()</unit.tags>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-toolchains-plugin</artifactId>
            <executions>
              <execution>
                <id>jdk-17</id>
                <phase>process-test-classes</phase>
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
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
