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
  <artifactId>quorate-bench-stores</artifactId>
  <packaging>pom</packaging>
  <name>Quorate: bench, other stores</name>
  <description>Adapters for the stores that bench/peers compares with Quorate; built only by the benchmark scripts</description>

  <modules>
    <module>etcd</module>
    <module>postgresql</module>
    <module>redis</module>
  </modules>

  <properties>
    <!-- Version conflicts among the other stores' libraries are outside this project's control. -->
    <enforcer.skip>true</enforcer.skip>
  </properties>

  <dependencies>
    <!-- Excludes transitive dependencies, so that they do not determine the versions of a store's libraries. -->
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-bench</artifactId>
      <version>${project.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-harness</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-server</artifactId>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <!-- The sources are under bench/src, where the format check finds them. Each module sets the `store` property. -->
    <sourceDirectory>${project.basedir}/../../src/${store}/java</sourceDirectory>
    <resources>
      <resource>
        <directory>${project.basedir}/../../src/${store}/resources</directory>
      </resource>
    </resources>
    <plugins>
      <!-- Copies the store's class path to target/lib, for io.quorate.bench.peers.StoreLoader and the store's servers. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
