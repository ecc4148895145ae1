<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.quorate</groupId>
    <artifactId>quorate-bench-stores</artifactId>
    <version>1.0.0-SNAPSHOT</version>
  </parent>
  <artifactId>quorate-bench-arcadedb</artifactId>
  <name>Quorate: bench, ArcadeDB</name>
  <description>The ArcadeDB server, for bench/search</description>

  <properties>
    <store>arcadedb</store>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.arcadedb</groupId>
      <artifactId>arcadedb-server</artifactId>
      <version>26.7.2</version>
      <!-- Excludes JavaScript query support, which is larger than all other dependencies combined. -->
      <exclusions>
        <exclusion>
          <groupId>org.graalvm.polyglot</groupId>
          <artifactId>js</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>
