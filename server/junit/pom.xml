<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.headrace</groupId>
    <artifactId>headrace-parent</artifactId>
    <version>0.5.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>headrace-junit</artifactId>
  <name>Headrace JUnit Extension</name>
  <description>Starts an embedded Headrace server for JUnit 5 tests.</description>

  <properties>
    <maven.deploy.skip>false</maven.deploy.skip>
    <!-- To build only the example: mvn verify -Plong -pl server/junit -am -DskipTests -Dexample.skip=false -->
    <example.skip>${skipTests}</example.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-client-reactive</artifactId>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-server</artifactId>
      <exclusions>
        <!-- An embedded server needs no Hazelcast, HDFS or S3, and the application chooses the logging backend. -->
        <exclusion>
          <groupId>io.vertx</groupId>
          <artifactId>vertx-hazelcast</artifactId>
        </exclusion>
        <exclusion>
          <groupId>io.headrace</groupId>
          <artifactId>headrace-tiering-remote</artifactId>
        </exclusion>
        <exclusion>
          <groupId>ch.qos.logback</groupId>
          <artifactId>logback-classic</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-test-runner</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>long</id>
      <build>
        <plugins>
          <plugin>
            <!-- Tests the example service as a separate project. Headrace is installed into a repository under target. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-invoker-plugin</artifactId>
            <configuration>
              <skipInstallation>${example.skip}</skipInstallation>
              <skipInvocation>${example.skip}</skipInvocation>
              <projectsDirectory>${project.basedir}/../../client-reactive/examples</projectsDirectory>
              <pomIncludes>
                <pomInclude>service/pom.xml</pomInclude>
              </pomIncludes>
              <cloneProjectsTo>${project.build.directory}/examples</cloneProjectsTo>
              <localRepositoryPath>${project.build.directory}/repository</localRepositoryPath>
              <settingsFile>src/test/invoker-settings.xml</settingsFile>
              <mergeUserSettings>true</mergeUserSettings>
              <streamLogsOnFailures>true</streamLogsOnFailures>
              <!-- Overrides maven.test.failure.ignore, because .ci/run detects only failed JUnit tests in the log. -->
              <ignoreFailures>false</ignoreFailures>
              <failIfNoProjects>true</failIfNoProjects>
              <goals>
                <goal>test</goal>
              </goals>
            </configuration>
            <executions>
              <execution>
                <goals>
                  <goal>install</goal>
                  <goal>run</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>named-test</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <example.skip>true</example.skip>
      </properties>
    </profile>
  </profiles>
</project>
