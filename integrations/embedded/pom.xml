<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.quorate</groupId>
    <artifactId>quorate</artifactId>
    <version>1.0.0-rc.3</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>quorate-embedded</artifactId>
  <name>Quorate: embedded</name>
  <description>Runs a Quorate node inside an application, for tests and small services</description>

  <properties>
    <javadoc.checks>all/protected,-missing</javadoc.checks>
  </properties>

  <dependencies>
    <!-- Must come first, because the server contains classes that shadow classes of Ratis. -->
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-server</artifactId>
      <exclusions>
        <!-- The application chooses its own logging backend. -->
        <exclusion>
          <groupId>ch.qos.logback</groupId>
          <artifactId>logback-classic</artifactId>
        </exclusion>
        <!-- Only S3 repositories and tracing need these; see OptionalLibrary. -->
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.opentelemetry</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-client-shaded</artifactId>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
      </plugin>
    </plugins>
  </build>
</project>
