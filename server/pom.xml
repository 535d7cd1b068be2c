<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.headrace</groupId>
    <artifactId>headrace-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>headrace-server</artifactId>
  <name>Headrace Server</name>

  <properties>
    <test.jvms.default>2</test.jvms.default>
    <maven.deploy.skip>false</maven.deploy.skip>
    <!-- The relocatable distribution: the launcher, conf/ and lib/. -->
    <distribution>${project.build.directory}/headrace</distribution>
    <!-- Fixed timestamp for reproducible jars. Jar entries store local time, and this is the only format that Ant
         parses as local time. -->
    <entries.time>01/01/2000 12:00 PM</entries.time>
    <!-- Linux and macOS, on two architectures each. -->
    <rocksdb.libraries>*-linux64*.so,*-linux-aarch64*.so,*.jnilib</rocksdb.libraries>
    <zstd.libraries>linux/amd64/*,linux/aarch64/*,darwin/**</zstd.libraries>
    <snappy.libraries>**/Linux/x86_64*/*,**/Linux/aarch64*/*,**/Mac/**</snappy.libraries>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-persistence</artifactId>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-verticles</artifactId>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-tiering</artifactId>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-tiering-remote</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-client-reactive</artifactId>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-hazelcast</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <!-- BoringSSL uses less CPU than the JDK's TLS implementation. -->
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.druid</groupId>
      <artifactId>druid-processing</artifactId>
      <classifier>tests</classifier>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-persistence</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.hadoop</groupId>
      <artifactId>hadoop-client-minicluster</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-test-runner</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>headrace-server</finalName>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${distribution}/lib</outputDirectory>
          <archive>
            <manifest>
              <!-- An explicit class path ensures that other jars in lib/ are never loaded. -->
              <addClasspath>true</addClasspath>
              <mainClass>io.headrace.server.launch.Main</mainClass>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
          </archive>
        </configuration>
        <executions>
          <execution>
            <!-- The in-process server for the client and gateway tests. This jar is not part of the distribution. -->
            <id>fixtures</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <!-- Without tests the jar is empty, but other modules must still resolve it. -->
              <skip>false</skip>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <archive combine.self="override"/>
              <includes>
                <include>io/headrace/server/DirectoryTrees*</include>
                <include>io/headrace/server/StoreClient*</include>
                <include>io/headrace/server/StoredText*</include>
                <include>io/headrace/server/SubscriberAwaiter*</include>
                <include>io/headrace/server/TestServer*</include>
                <include>io/headrace/server/cluster/HdfsProcess*</include>
                <include>io/headrace/server/cluster/LineProcess*</include>
                <include>io/headrace/server/node/InProcessCluster*</include>
                <!-- These enable the leak check in every module that uses the server. -->
                <include>junit-platform.properties</include>
                <include>META-INF/services/org.junit.*</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution-lib</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <!-- These are added below. -->
              <excludeArtifactIds>rocksdbjni,zstd-jni,snappy-java</excludeArtifactIds>
              <outputDirectory>${distribution}/lib</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <!-- The launcher needs a file name without a version. -->
            <id>distribution-cli</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeArtifactIds>headrace-cli</includeArtifactIds>
              <stripVersion>true</stripVersion>
              <outputDirectory>${distribution}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>demo-data</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <unzip src="${org.apache.druid:druid-processing:jar:tests}" dest="${project.build.outputDirectory}" overwrite="false">
                  <patternset includes="wikipedia/wikiticker-*"/>
                </unzip>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- The examples use lib/* as their class path, where the jars of an earlier version could hide the current ones. -->
            <id>remove-stale-jars</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <pathconvert property="current.jars" refid="maven.runtime.classpath" pathsep=",">
                  <flattenmapper/>
                </pathconvert>
                <delete>
                  <fileset dir="${distribution}/lib" includes="*.jar" excludes="${current.jars},headrace-cli.jar,headrace-server.jar"
                           erroronmissingdir="false"/>
                </delete>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- Strip the large native libraries for other platforms. -->
            <id>trim-distribution</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target xmlns:unless="ant:unless">
                <!-- Rename the jar once complete, in case the build is interrupted. The encoding makes the output locale-independent. -->
                <property name="rocksdb" location="${distribution}/lib/rocksdbjni-${rocksdb.version}.jar"/>
                <uptodate property="rocksdb.there" srcfile="${org.rocksdb:rocksdbjni:jar}" targetfile="${rocksdb}"/>
                <sequential unless:set="rocksdb.there">
                  <zip destfile="${rocksdb}.new" encoding="UTF-8" modificationtime="${entries.time}">
                    <zipfileset src="${org.rocksdb:rocksdbjni:jar}" includes="META-INF/**,org/**,${rocksdb.libraries}"/>
                  </zip>
                  <move file="${rocksdb}.new" tofile="${rocksdb}"/>
                </sequential>
                <property name="zstd" location="${distribution}/lib/zstd-jni-${zstd.version}.jar"/>
                <uptodate property="zstd.there" srcfile="${com.github.luben:zstd-jni:jar}" targetfile="${zstd}"/>
                <sequential unless:set="zstd.there">
                  <zip destfile="${zstd}.new" encoding="UTF-8" modificationtime="${entries.time}">
                    <zipfileset src="${com.github.luben:zstd-jni:jar}" includes="META-INF/**,*.class,com/**,${zstd.libraries}"/>
                  </zip>
                  <move file="${zstd}.new" tofile="${zstd}"/>
                </sequential>
                <property name="snappy" location="${distribution}/lib/snappy-java-${snappy.version}.jar"/>
                <uptodate property="snappy.there" srcfile="${org.xerial.snappy:snappy-java:jar}" targetfile="${snappy}"/>
                <sequential unless:set="snappy.there">
                  <zip destfile="${snappy}.new" encoding="UTF-8" modificationtime="${entries.time}">
                    <zipfileset src="${org.xerial.snappy:snappy-java:jar}" includes="META-INF/**,**/*.class,**/VERSION,${snappy.libraries}"/>
                  </zip>
                  <move file="${snappy}.new" tofile="${snappy}"/>
                </sequential>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution-launcher</id>
            <phase>package</phase>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <configuration>
              <outputDirectory>${distribution}</outputDirectory>
              <resources>
                <resource>
                  <directory>${project.basedir}/..</directory>
                  <includes>
                    <include>headrace</include>
                    <include>LICENSE</include>
                  </includes>
                </resource>
                <resource>
                  <directory>conf</directory>
                  <targetPath>conf</targetPath>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>faster-starts</id>
            <phase>pre-integration-test</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <skip>${test.prepare.skip}</skip>
              <executable>${distribution}/headrace</executable>
              <arguments>
                <argument>prepare</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- Cluster tests use synthetic host names; see server.cluster.ProxyNetwork. -->
          <argLine>${test.compilers} ${test.access} -Djdk.net.hosts.file=${project.basedir}/src/test/resources/hosts -Dvertx.disableDnsResolver=true</argLine>
          <systemPropertyVariables>
            <headrace.distribution>${distribution}</headrace.distribution>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
            <configuration>
              <excludedGroups>exclusive</excludedGroups>
            </configuration>
          </execution>
          <execution>
            <!-- With the default timeouts, a cluster cannot share two cores with other clusters. -->
            <id>exclusive</id>
            <goals>
              <goal>integration-test</goal>
            </goals>
            <configuration>
              <groups>(${test.tags}) &amp; exclusive</groups>
              <forkCount>1</forkCount>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
