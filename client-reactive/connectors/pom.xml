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
  <artifactId>headrace-connectors</artifactId>
  <packaging>pom</packaging>
  <name>Headrace Connectors</name>
  <description>Shared build and test configuration for the connectors.</description>

  <modules>
    <module>common</module>
    <module>flink</module>
    <module>spark</module>
  </modules>

  <build>
    <plugins>
      <plugin>
        <!-- Users of a published connector also need its parent POM. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-deploy-plugin</artifactId>
        <inherited>false</inherited>
        <configuration>
          <skip>false</skip>
        </configuration>
      </plugin>
    </plugins>
    <pluginManagement>
      <plugins>
        <plugin>
          <!-- Connectors are shaded because they run alongside other versions of the same libraries. -->
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <executions>
            <execution>
              <id>one-jar</id>
              <phase>package</phase>
              <goals>
                <goal>shade</goal>
              </goals>
              <configuration>
                <createDependencyReducedPom>true</createDependencyReducedPom>
                <dependencyReducedPomLocation>${project.build.directory}/dependency-reduced-pom.xml</dependencyReducedPomLocation>
                <artifactSet>
                  <excludes>
                    <exclude>org.slf4j:*</exclude>
                    <exclude>org.jspecify:*</exclude>
                    <!-- Annotations that are not needed at run time. -->
                    <exclude>com.google.code.findbugs:*</exclude>
                    <exclude>com.google.errorprone:*</exclude>
                    <exclude>com.google.j2objc:*</exclude>
                    <exclude>org.checkerframework:*</exclude>
                    <!-- Only needed for gRPC over JSON, which clients do not use. -->
                    <exclude>com.google.protobuf:protobuf-java-util</exclude>
                    <exclude>com.google.guava:*</exclude>
                    <exclude>com.google.code.gson:*</exclude>
                    <!-- Native libraries: Spark ships its own and the client does not need them. -->
                    <exclude>io.netty:netty-tcnative*</exclude>
                    <exclude>io.netty:netty-transport-native-epoll</exclude>
                    <exclude>io.netty:netty-transport-native-kqueue</exclude>
                    <exclude>io.netty:netty-transport-classes-*</exclude>
                  </excludes>
                </artifactSet>
                <relocations>
                  <relocation>
                    <pattern>io.headrace.client</pattern>
                    <shadedPattern>${shaded.packages}.io.headrace.client</shadedPattern>
                  </relocation>
                  <relocation>
                    <pattern>io.headrace.codecs</pattern>
                    <shadedPattern>${shaded.packages}.io.headrace.codecs</shadedPattern>
                  </relocation>
                  <relocation>
                    <pattern>io.headrace.connector</pattern>
                    <shadedPattern>${shaded.packages}.io.headrace.connector</shadedPattern>
                  </relocation>
                  <relocation>
                    <pattern>io.netty</pattern>
                    <shadedPattern>${shaded.packages}.io.netty</shadedPattern>
                  </relocation>
                  <relocation>
                    <pattern>io.vertx</pattern>
                    <shadedPattern>${shaded.packages}.io.vertx</shadedPattern>
                  </relocation>
                  <relocation>
                    <pattern>io.reactivex</pattern>
                    <shadedPattern>${shaded.packages}.io.reactivex</shadedPattern>
                  </relocation>
                  <relocation>
                    <pattern>org.reactivestreams</pattern>
                    <shadedPattern>${shaded.packages}.org.reactivestreams</shadedPattern>
                  </relocation>
                  <relocation>
                    <pattern>com.google</pattern>
                    <shadedPattern>${shaded.packages}.com.google</shadedPattern>
                  </relocation>
                  <relocation>
                    <pattern>com.fasterxml</pattern>
                    <shadedPattern>${shaded.packages}.com.fasterxml</shadedPattern>
                  </relocation>
                </relocations>
                <filters>
                  <filter>
                    <artifact>*:*</artifact>
                    <excludes>
                      <exclude>META-INF/*.SF</exclude>
                      <exclude>META-INF/*.DSA</exclude>
                      <exclude>META-INF/*.RSA</exclude>
                      <exclude>module-info.class</exclude>
                      <!-- Multi-release classes are not found after relocation; each has a base version. -->
                      <exclude>META-INF/versions/**</exclude>
                      <!-- Build tool metadata. -->
                      <exclude>META-INF/maven/**</exclude>
                      <exclude>META-INF/native-image/**</exclude>
                      <exclude>META-INF/proguard/**</exclude>
                      <exclude>META-INF/services/reactor.blockhound.*</exclude>
                      <exclude>google/protobuf/*.proto</exclude>
                    </excludes>
                  </filter>
                </filters>
                <transformers>
                  <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                </transformers>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <configuration>
            <!-- Allows running only these tests, with -DskipTests skipping all others. -->
            <skipTests>false</skipTests>
            <forkCount>1</forkCount>
            <!-- Shading moves the base directory to that of the reduced POM and replaces the classes with the shaded jar. Unit tests need
                 the unrelocated classes; tests of the jar reference it explicitly. -->
            <workingDirectory>${project.basedir}</workingDirectory>
            <classesDirectory>${project.build.outputDirectory}</classesDirectory>
            <argLine>-Xmx2g ${test.compilers} -Djava.net.preferIPv4Stack=true</argLine>
            <systemPropertyVariables>
              <logback.configurationFile>${maven.multiModuleProjectDirectory}/.mvn/logback-test.xml</logback.configurationFile>
              <headrace.distribution>${maven.multiModuleProjectDirectory}/server/target/headrace</headrace.distribution>
            </systemPropertyVariables>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <!-- With real Flink, Spark and servers:
         mvn verify -Pconnectors -pl client-reactive/connectors/common,client-reactive/connectors/flink,client-reactive/connectors/spark,client-reactive/connectors/spark-jobs -am
         -DskipTests -->
    <profile>
      <id>connectors</id>
      <modules>
        <module>published-client</module>
        <module>spark-jobs</module>
      </modules>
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
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Also kills processes repeatedly:
         mvn verify -Pconnectors,faults -pl client-reactive/connectors/common,client-reactive/connectors/flink -am -DskipTests
         -Dit.test='Killed*IT,ScalingStepsIT' -Dfailsafe.failIfNoSpecifiedTests=false
         FailingJobIT takes an hour. Two cases need Debian's package libfaketime. -->
    <profile>
      <id>faults</id>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-failsafe-plugin</artifactId>
              <configuration>
                <systemPropertyVariables>
                  <headrace.faults>on</headrace.faults>
                </systemPropertyVariables>
              </configuration>
            </plugin>
          </plugins>
        </pluginManagement>
      </build>
    </profile>
  </profiles>
</project>
