<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.headrace</groupId>
    <artifactId>headrace-parent</artifactId>
    <version>0.3.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>headrace-compatibility</artifactId>
  <name>Headrace Compatibility</name>
  <description>Black-box tests: the published client, in this process, against the packaged server, in another one.</description>

  <properties>
    <compat.server>headrace</compat.server>
    <compat.home>${project.basedir}/../target/headrace</compat.home>
    <compat.reference>${project.basedir}/reference/target/lib</compat.reference>
    <compat.heap>2g</compat.heap>
    <!-- These tests alone: mvn verify -pl server/compatibility -am -DskipTests -Dcompat.skip=false -->
    <compat.skip>${skipTests}</compat.skip>
    <!-- Which of the two executions runs: see the profile long. Against another server: -Dcompat.server=... -->
    <compat.single.skip>${compat.skip}</compat.single.skip>
    <compat.cluster.skip>true</compat.cluster.skip>
  </properties>

  <!-- The client's own versions, not the server's: nothing of the server is on this class path. -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>4.1.86.Final</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>1.47.0</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-java</artifactId>
        <version>3.21.12</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <!-- Only so that the server is packaged before these tests run: a pom adds nothing to the class path. -->
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-server</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-testkit</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.pravega</groupId>
      <artifactId>pravega-client</artifactId>
      <version>${pravega.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- What the published schema registry keeps in streams' tables, without its web server and its parsers of schemas. -->
    <dependency>
      <groupId>io.pravega</groupId>
      <artifactId>schemaregistry-server</artifactId>
      <version>0.6.0</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.pravega</groupId>
      <artifactId>schemaregistry-contract</artifactId>
      <version>0.6.0</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.pravega</groupId>
      <artifactId>schemaregistry-common</artifactId>
      <version>0.6.0</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>long</id>
      <properties>
        <compat.single.skip>true</compat.single.skip>
        <compat.cluster.skip>${compat.skip}</compat.cluster.skip>
      </properties>
    </profile>
    <!-- From a real Pravega to Headrace while the mirror is killed ten times. Pravega binds all addresses, so this runs in a network
         namespace of its own, where Maven is offline: mvn verify must have run before.
         mvn -f server/compatibility/reference/pom.xml prepare-package && mvn install -DskipTests -pl server -am &&
         unshare -Urn sh -c 'ip link set lo up && mvn -o verify -Pmove -pl server/compatibility -Dtest=MoveTest' -->
    <profile>
      <id>move</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <compat.move>true</compat.move>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <skipTests>${compat.single.skip}</skipTests>
          <!-- One, whose classes run beside each other: they share a server, and write one report. -->
          <forkCount>1</forkCount>
          <!-- The published client can spin for ever when it is closed: far more than all of them need on a slow machine. -->
          <forkedProcessTimeoutInSeconds>3000</forkedProcessTimeoutInSeconds>
          <!-- The client sizes its pools by the cores it sees and starves itself in checkpoints when there are two. -->
          <argLine>-Xmx${compat.heap} ${test.compilers} -XX:ActiveProcessorCount=8 -XX:MaxDirectMemorySize=1g -Djava.net.preferIPv4Stack=true</argLine>
          <environmentVariables>
            <HEADRACE_JAVA_OPTS>${test.compilers}</HEADRACE_JAVA_OPTS>
          </environmentVariables>
          <systemPropertyVariables>
            <!-- The client polls for these two every two minutes by default. -->
            <pravega.client.endOfDataNotification.poll.interval.seconds>1</pravega.client.endOfDataNotification.poll.interval.seconds>
            <pravega.client.segmentNotification.poll.interval.seconds>1</pravega.client.segmentNotification.poll.interval.seconds>
            <compat.server>${compat.server}</compat.server>
            <compat.home>${compat.home}</compat.home>
            <compat.reference>${compat.reference}</compat.reference>
            <compat.logs>${project.build.directory}/servers</compat.logs>
            <compat.report>${project.basedir}/REPORT.md</compat.report>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <!-- The server must have been packaged: `mvn test` leaves these tests out, `mvn verify` runs them. -->
            <id>default-test</id>
            <phase>integration-test</phase>
          </execution>
          <execution>
            <!-- Some of them once more, on the cluster that `headrace cluster start` runs. -->
            <id>cluster</id>
            <phase>integration-test</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <skipTests>${compat.cluster.skip}</skipTests>
              <groups>cluster</groups>
              <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
              <reportNameSuffix>cluster</reportNameSuffix>
              <systemPropertyVariables>
                <compat.server>cluster</compat.server>
              </systemPropertyVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
