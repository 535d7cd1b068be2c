<?xml version="1.0" encoding="UTF-8"?>
<!-- The reference server (Pravega 0.13.0 from Maven Central), for compatibility tests and comparative benchmarks. Not part of the build, to
     keep it off Headrace's class path. To populate target/lib, run `mvn -f server/compatibility/reference/pom.xml prepare-package`. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.headrace</groupId>
  <artifactId>headrace-reference-server</artifactId>
  <version>0.5.0</version>
  <packaging>pom</packaging>
  <name>Pravega Reference Server</name>

  <properties>
    <pravega.version>0.13.0</pravega.version>
    <netty.version>4.1.86.Final</netty.version>
    <protobuf.version>4.37.1</protobuf.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- Prevents Maven from resolving a native epoll library from a different Netty version. -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- Overrides version 2.5.0 from Hadoop, which breaks the bookie and gRPC. -->
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-java</artifactId>
        <version>${protobuf.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.pravega</groupId>
      <artifactId>pravega-standalone</artifactId>
      <version>${pravega.version}</version>
      <exclusions>
        <!-- Jersey 1 shadows the Jersey 2 classes that the REST server needs. -->
        <exclusion>
          <groupId>com.sun.jersey</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.sun.jersey.contribs</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>log4j</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.slf4j</groupId>
          <artifactId>slf4j-log4j12</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions>
          <execution>
            <id>lib</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
