<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.headrace</groupId>
    <artifactId>headrace-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>headrace-engine</artifactId>
  <name>Headrace Engine</name>

  <properties>
    <test.jvms.default>2</test.jvms.default>
    <maven.deploy.skip>false</maven.deploy.skip>
    <!-- Simulations are single-threaded, so a concurrent collector only adds work. -->
    <test.compilers>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${test.pages}</test.compilers>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-codecs</artifactId>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-tiering</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-buffer</artifactId>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-test-runner</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <!-- Fault-injecting storage. Declared in a profile because test jars do not exist when test compilation is skipped, as in the launcher's
       build. -->
  <profiles>
    <profile>
      <id>tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.headrace</groupId>
          <artifactId>headrace-tiering</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <!-- A partition fixture with an in-memory log and pluggable storage, for the remote storage tests. -->
            <id>fixtures</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <includes>
                <include>io/headrace/engine/segments/MemoryLog*</include>
                <include>io/headrace/engine/segments/SegmentsTestRig*</include>
                <include>io/headrace/engine/segments/TieredPartition*</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
