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
  <artifactId>headrace-compatibility</artifactId>
  <name>Headrace Compatibility</name>
  <description>Black-box tests that run the Pravega client against the packaged server in a separate process.</description>

  <properties>
    <compat.server>headrace</compat.server>
    <compat.home>${project.basedir}/../target/headrace</compat.home>
    <compat.reference>${project.basedir}/reference/target/lib</compat.reference>
    <compat.heap>2g</compat.heap>
    <!-- To run only these tests: mvn verify -pl server/compatibility -am -DskipTests -Dcompat.skip=false -->
    <compat.skip>${skipTests}</compat.skip>
    <!-- Every test starts a server process, so none needs the "long" tag. -->
    <compat.tags>smoke</compat.tags>
    <compat.cluster.skip>true</compat.cluster.skip>
  </properties>

  <!-- Use the Pravega client's dependency versions: the server is not on this class path. -->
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
      <dependency>
        <!-- The version that the Pravega client is tested with. -->
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>32.1.2-jre</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <!-- Ensures that the server is packaged first; a POM dependency adds nothing to the class path. -->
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
      <groupId>io.headrace</groupId>
      <artifactId>headrace-pravega-records</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.pravega</groupId>
      <artifactId>pravega-client</artifactId>
      <version>${pravega.version}</version>
      <scope>test</scope>
    </dependency>
    <!-- Only for the model classes of the REST API, which Jackson fills. -->
    <dependency>
      <groupId>io.pravega</groupId>
      <artifactId>pravega-controller</artifactId>
      <version>${pravega.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- The Pravega schema registry's table storage layer, without its web server and schema parsers. -->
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
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-test-runner</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>long</id>
      <properties>
        <compat.tags>!soak &amp; !smoke</compat.tags>
        <compat.cluster.skip>${compat.skip}</compat.cluster.skip>
      </properties>
    </profile>
    <profile>
      <id>named-test</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <compat.tags>!soak</compat.tags>
      </properties>
    </profile>
    <profile>
      <id>soak</id>
      <properties>
        <compat.tags>soak | scaled</compat.tags>
      </properties>
    </profile>
  </profiles>

  <build>
    <plugins>
      <plugin>
        <!-- Lets the month, connector and cluster tests start the Pravega client programs of this module. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>test-class-path</id>
            <phase>package</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <outputFile>${project.build.directory}/classpath.txt</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <skipTests>${compat.skip}</skipTests>
          <groups>${compat.tags}</groups>
          <!-- Test classes run concurrently in one JVM, because they share a server and a report. -->
          <forkCount>1</forkCount>
          <!-- The Pravega client can spin forever on close. This timeout is far above the suite's run time on a slow machine. -->
          <forkedProcessTimeoutInSeconds>3000</forkedProcessTimeoutInSeconds>
          <!-- The client sizes its thread pools by CPU count and starves during checkpoints with only two CPUs. -->
          <argLine>-Xmx${compat.heap} ${test.compilers} ${test.access} -XX:ActiveProcessorCount=8 -XX:MaxDirectMemorySize=1g -Djava.net.preferIPv4Stack=true</argLine>
          <environmentVariables>
            <HEADRACE_JAVA_OPTS>-Xmx1g ${test.compilers}</HEADRACE_JAVA_OPTS>
          </environmentVariables>
          <systemPropertyVariables>
            <!-- Both client polling intervals default to two minutes. -->
            <pravega.client.endOfDataNotification.poll.interval.seconds>1</pravega.client.endOfDataNotification.poll.interval.seconds>
            <pravega.client.segmentNotification.poll.interval.seconds>1</pravega.client.segmentNotification.poll.interval.seconds>
            <compat.server>${compat.server}</compat.server>
            <headrace.distribution>${compat.home}</headrace.distribution>
            <compat.reference>${compat.reference}</compat.reference>
            <compat.logs>${project.build.directory}/servers</compat.logs>
            <compat.report>${project.build.directory}/REPORT.md</compat.report>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <!-- These tests need the packaged server, so they run in `mvn verify` but not in `mvn test`. -->
            <id>default-test</id>
            <phase>integration-test</phase>
          </execution>
          <execution>
            <!-- Reruns a subset of the tests against `headrace cluster start`. -->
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
