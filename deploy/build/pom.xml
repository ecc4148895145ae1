<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.quorate</groupId>
    <artifactId>quorate</artifactId>
    <version>1.0.0-rc.3</version>
    <relativePath>../..</relativePath>
  </parent>
  <artifactId>quorate-format</artifactId>
  <packaging>pom</packaging>
  <name>Quorate: format check</name>
  <description>Checks the format of all Java sources. No module depends on it, so the check runs while they compile.</description>

  <properties>
    <!-- Either check or apply. To reformat the sources, run: mvn -pl deploy/build process-sources -Dformat.mode=apply -->
    <format.mode>check</format.mode>
    <gjf.version>2.0.0</gjf.version>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <build>
    <plugins>
      <!-- The jar is put on -cp explicitly, because includePluginDependencies adds an old Guava. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>${exec-maven-plugin.version}</version>
        <dependencies>
          <dependency>
            <groupId>com.google.googlejavaformat</groupId>
            <artifactId>google-java-format</artifactId>
            <version>${gjf.version}</version>
            <classifier>all-deps</classifier>
            <exclusions>
              <exclusion>
                <groupId>*</groupId>
                <artifactId>*</artifactId>
              </exclusion>
            </exclusions>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <id>format</id>
            <phase>process-sources</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <arguments>
                <!-- Use only C1, because the formatter finishes before C2 pays off. -->
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>-XX:+UseSerialGC</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</argument>
                <argument>--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</argument>
                <argument>-cp</argument>
                <argument>${settings.localRepository}/com/google/googlejavaformat/google-java-format/${gjf.version}/google-java-format-${gjf.version}-all-deps.jar</argument>
                <argument>${project.basedir}/Format.java</argument>
                <argument>${format.mode}</argument>
                <argument>${project.basedir}/../..</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The dependency only orders a parallel build. It delays the check until the server compiles, when a processor is idle. -->
    <profile>
      <id>during-server-compilation</id>
      <activation>
        <property>
          <name>!format.mode</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.quorate</groupId>
          <artifactId>quorate-client</artifactId>
          <version>${project.version}</version>
          <type>pom</type>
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
