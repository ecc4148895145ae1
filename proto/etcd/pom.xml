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
  <artifactId>quorate-etcd-proto</artifactId>
  <name>Quorate: etcd's protocol</name>
  <description>The classes of etcd's v3 protocol, generated from the definitions in jetcd</description>

  <properties>
    <definitions>${project.build.directory}/definitions</definitions>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <phase>initialize</phase>
            <goals>
              <goal>unpack</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>io.etcd</groupId>
                  <artifactId>jetcd-grpc</artifactId>
                  <version>${jetcd.version}</version>
                </artifactItem>
              </artifactItems>
              <includes>*.proto</includes>
              <outputDirectory>${project.build.directory}/jetcd</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Adds the parts of etcd 3.5's protocol that jetcd lacks, and removes a call that only jetcd has. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <phase>initialize</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy todir="${definitions}" overwrite="true">
                  <fileset dir="${project.build.directory}/jetcd"/>
                </copy>
                <replace dir="${definitions}" encoding="UTF-8" token="io.etcd.jetcd.api" value="io.quorate.etcd.proto"/>
                <replace file="${definitions}/rpc.proto" encoding="UTF-8">
                  <replacefilter token="rpc Progress(WatchProgressRequest) returns (WatchResponse) {}" value=""/>
                  <replacefilter token="VALUE= 3;" value="VALUE = 3; LEASE = 4;"/>
                  <replacefilter token="NOSPACE = 1;" value="CORRUPT = 2; NOSPACE = 1;"/>
                  <replacefilter token="service Lease {"
                                 value="service Lease { rpc LeaseLeases(LeaseLeasesRequest) returns (LeaseLeasesResponse);"/>
                  <replacefilter token="service Auth {"
                                 value="service Auth { rpc AuthStatus(AuthStatusRequest) returns (AuthStatusResponse);"/>
                  <replacefilter token="service Maintenance {"
                                 value="service Maintenance { rpc Downgrade(DowngradeRequest) returns (DowngradeResponse);"/>
                  <replacefilter token="oneof target_union {"
                                 value="oneof target_union { int64 lease = 8;"/>
                  <replacefilter token="message WatchCreateRequest {"
                                 value="message WatchCreateRequest { int64 watch_id = 7; bool fragment = 8;"/>
                  <replacefilter token="message WatchResponse {"
                                 value="message WatchResponse { bool fragment = 7;"/>
                  <replacefilter token="message MemberListRequest {"
                                 value="message MemberListRequest { bool linearizable = 1;"/>
                </replace>
                <echo file="${definitions}/rpc.proto" append="true">
                  message LeaseLeasesRequest {}
                  message LeaseStatus { int64 ID = 1; }
                  message LeaseLeasesResponse { ResponseHeader header = 1; repeated LeaseStatus leases = 2; }
                  message AuthStatusRequest {}
                  message AuthStatusResponse { ResponseHeader header = 1; bool enabled = 2; uint64 authRevision = 3; }
                  message DowngradeRequest {}
                  message DowngradeResponse {}
                </echo>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <sourceDirectories>
            <sourceDirectory>${definitions}</sourceDirectory>
          </sourceDirectories>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
