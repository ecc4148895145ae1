<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.quorate</groupId>
    <artifactId>quorate</artifactId>
    <version>1.0.0-rc.3</version>
  </parent>
  <artifactId>quorate-chaos-tests</artifactId>
  <name>Quorate: chaos-tests</name>
  <description>End-to-end tests, and Jepsen-style fault injection tests against real server processes</description>

  <dependencies>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-server</artifactId>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-harness</artifactId>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-test-support</artifactId>
    </dependency>
    <!-- The tests launch the command line, and start nodes from its runnable jar. -->
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-cli</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <!-- The nodes of an in-process cluster log to their own files. -->
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <!-- The gRPC stubs, for requests that must go to one specific node. -->
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
    </dependency>
    <!-- The security tests call the health and reflection services, and build unusual certificates. -->
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-services</artifactId>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_annotations</artifactId>
    </dependency>
    <!-- These tests use the unshaded client, because some call its internal classes. -->
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-embedded</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>io.quorate</groupId>
          <artifactId>quorate-client-shaded</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-testkit</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>io.quorate</groupId>
          <artifactId>quorate-client-shaded</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-server</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.ratis</groupId>
      <artifactId>ratis-grpc</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <version>${jetcd.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java-util</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <version>3.7.0</version>
        <executions>
          <!-- Each fork has its own network namespace; see lab/bin/java. -->
          <execution>
            <id>parallel</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <groups>(${it.tags}) &amp; !serial</groups>
              <forkCount>${it.forks}</forkCount>
              <environmentVariables>
                <!-- Gives a fork, which may run a whole cluster, the CPU share of three node processes. -->
                <LAB_NICE>-5</LAB_NICE>
              </environmentVariables>
            </configuration>
          </execution>
          <!-- The verify goal checks the results of both executions. -->
          <execution>
            <id>serial</id>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <groups>(${it.tags}) &amp; serial</groups>
            </configuration>
          </execution>
        </executions>
        <configuration>
          <argLine>${test.jvm.base} ${test.jvm.args}</argLine>
          <!-- Starts with the console's tests, which are the slowest and would otherwise finish alone. -->
          <runOrder>reversealphabetical</runOrder>
          <skipITs>${skipTests}</skipITs>
          <!-- A misspelled -Dpart must not pass. -->
          <failIfNoTests>${it.required}</failIfNoTests>
          <jvm>${project.basedir}/lab/bin/java</jvm>
          <environmentVariables>
            <!-- lab/bin/java starts its search for a JDK here. Failsafe would set the variable to the lab directory. -->
            <JAVA_HOME>${java.home}</JAVA_HOME>
            <LAB_NICE>0</LAB_NICE>
          </environmentVariables>
          <systemPropertyVariables>
            <quorate.seed>${quorate.seed}</quorate.seed>
          </systemPropertyVariables>
          <trimStackTrace>false</trimStackTrace>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- This module's forks use both cores, so the frameworks' and the consumers' tests must finish first. The dependencies
         only order a parallel build, and add nothing to the class path. -->
    <profile>
      <id>integration</id>
      <dependencies>
        <dependency>
          <groupId>io.quorate</groupId>
          <artifactId>quorate-langchain4j</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
        <dependency>
          <groupId>io.quorate</groupId>
          <artifactId>quorate-spring-ai</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
        <dependency>
          <groupId>io.quorate</groupId>
          <artifactId>quorate-shedlock</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
        <dependency>
          <groupId>io.quorate</groupId>
          <artifactId>quorate-consumer-tests</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
