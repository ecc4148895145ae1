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
  <artifactId>quorate-cli</artifactId>
  <name>Quorate: cli</name>
  <description>The quorate command-line tool and the runnable jar</description>

  <properties>
    <maven.build.timestamp.format>yyyy-MM-dd'T'HH:mm:ss.SSSXXX</maven.build.timestamp.format>
    <!-- Without the JDK's cache, every lookup reaches the tests' name resolver. -->
    <test.jvm.args>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -Dsun.net.inetaddr.ttl=0</test.jvm.args>
  </properties>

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
    <!-- `kv verify` queries each node directly, which the client API does not support. -->
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-csv</artifactId>
    </dependency>
    <!-- Line editing, history and completion for `quorate shell`. -->
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline-reader</artifactId>
    </dependency>
    <!-- Parquet support for `doc import`. -->
    <dependency>
      <groupId>dev.hardwood</groupId>
      <artifactId>hardwood-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.xerial.snappy</groupId>
      <artifactId>snappy-java</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-test-support</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <!-- Builds target/quorate.jar and target/lib, which are all that `java -jar` needs. The jar is not shaded: copying is faster,
         service files need no merging, and each library keeps its signature and license. -->
    <finalName>quorate</finalName>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <!-- Only the runnable jar has logback.xml at its root. In a library, the file would configure the application's logging. -->
      <resource>
        <directory>../server/src/main/resources/io/quorate/server/logging</directory>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- Otherwise, the manifest would keep naming a runtime library whose version has changed. -->
          <forceCreation>true</forceCreation>
          <archive>
            <manifest>
              <mainClass>io.quorate.cli.Main</mainClass>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
            <manifestEntries>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <!-- The AOT caches need these jars. Within one phase, the order of plugins depends on the active profiles. -->
            <phase>prepare-package</phase>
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
      <!-- Deletes the old AOT caches before new ones are recorded. If recording is skipped, they are kept, and used only while their
           checksum files match the jars. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>old-caches</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>clean</goal>
            </goals>
            <configuration>
              <skip>${quorate.aot.skip}</skip>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.build.directory}</directory>
                  <includes>
                    <include>*.aot</include>
                    <include>*.aot.sha256</include>
                    <include>*.jsa</include>
                    <include>*.jsa.sha256</include>
                  </includes>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Builds target/quorate.aot, an AOT cache of the loaded and linked classes and lambdas that a local node needs. It halves the
           cost of startup. Method profiles are omitted, because they keep the JIT compilers busy throughout startup. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>${exec-maven-plugin.version}</version>
        <executions>
          <execution>
            <id>node-aot-cache</id>
            <phase>package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>${quorate.aot.nodes.skip}</skip>
              <executable>${java.home}/bin/java</executable>
              <outputFile>${project.build.directory}/aot.log</outputFile>
              <environmentVariables>
                <MALLOC_ARENA_MAX>2</MALLOC_ARENA_MAX>
              </environmentVariables>
              <arguments>
                <argument>--enable-native-access=ALL-UNNAMED</argument>
                <argument>--sun-misc-unsafe-memory-access=allow</argument>
                <argument>-Xmx512m</argument>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>-XX:+UseSerialGC</argument>
                <argument>-XX:+UseCompactObjectHeaders</argument>
                <argument>-XX:+UnlockDiagnosticVMOptions</argument>
                <argument>-XX:-AOTRecordTraining</argument>
                <argument>-XX:-AOTAdapterCaching</argument>
                <argument>-Djava.locale.providers=SPI</argument>
                <argument>-Xlog:aot=error</argument>
                <argument>-XX:AOTCacheOutput=${project.build.directory}/quorate.aot</argument>
                <argument>-cp</argument>
                <argument>${project.build.directory}/quorate.jar</argument>
                <argument>io.quorate.harness.local.AotTrainingRun</argument>
                <argument>quorate.aot</argument>
              </arguments>
            </configuration>
          </execution>
          <!-- Builds target/commands.aot, the AOT cache that ./quorate uses for short-lived commands. -->
          <execution>
            <id>command-aot-cache</id>
            <phase>package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>${quorate.aot.skip}</skip>
              <executable>${java.home}/bin/java</executable>
              <outputFile>${project.build.directory}/commands.log</outputFile>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>-cp</argument>
                <argument>${project.build.directory}/quorate.jar</argument>
                <argument>io.quorate.cli.local.AotTrainingCommands</argument>
                <!-- The remaining arguments are for the JVM that performs the training run. -->
                <argument>@${project.basedir}/commands.options</argument>
                <argument>-XX:-AOTAdapterCaching</argument>
                <argument>-Xlog:aot=error</argument>
                <argument>-XX:AOTCacheOutput=${project.build.directory}/commands.aot</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Records when the build started. ./quorate rebuilds if a source file is newer. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <id>build-stamp</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <touch file="${project.build.directory}/build-stamp" datetime="${maven.build.timestamp}"
                       pattern="${maven.build.timestamp.format}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
