<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- This POM has no parent, because importing it would otherwise pin the versions of all libraries that the build uses. -->
  <groupId>io.quorate</groupId>
  <artifactId>quorate-bom</artifactId>
  <version>1.0.0-rc.3</version>
  <packaging>pom</packaging>
  <name>Quorate: versions</name>
  <description>Bill of materials for the Quorate artifacts that applications depend on</description>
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

  <dependencyManagement>
    <dependencies>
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
        <artifactId>quorate-proto</artifactId>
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
        <artifactId>quorate-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-langchain4j</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-spring-ai</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-shedlock</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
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
      </plugins>
    </pluginManagement>
  </build>
</project>
