<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- This POM has no parent, because importing it would otherwise pin the versions of all libraries that the build uses. -->
  <groupId>io.quorate</groupId>
  <artifactId>quorate-bom</artifactId>
  <version>0.2.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Quorate: versions</name>
  <description>Bill of materials for the Quorate artifacts that applications depend on</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
    </license>
  </licenses>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-history</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-tls</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-embedded</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.quorate</groupId>
        <artifactId>quorate-checker</artifactId>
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
    </dependencies>
  </dependencyManagement>
</project>
