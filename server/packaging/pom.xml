<?xml version="1.0" encoding="UTF-8"?>
<!-- mvn -Prelease package -DskipTests builds the release in server/packaging/target/release. See docs/reference/releases.md. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.headrace</groupId>
    <artifactId>headrace-parent</artifactId>
    <version>0.5.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>headrace</artifactId>
  <packaging>pom</packaging>
  <name>Headrace Packages</name>
  <description>A streaming store, wire-compatible with Pravega clients.</description>

  <properties>
    <distribution>${project.basedir}/../target/headrace</distribution>
    <release>${project.build.directory}/release</release>
    <java.modules>java.se,jdk.unsupported,jdk.crypto.ec,jdk.crypto.cryptoki,jdk.management,jdk.management.agent,jdk.naming.dns,jdk.net,jdk.zipfs,jdk.jfr,jdk.jcmd,jdk.charsets,jdk.localedata,jdk.security.auth,jdk.security.jgss</java.modules>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.headrace</groupId>
      <artifactId>headrace-server</artifactId>
      <version>${project.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
        <version>2.9.3</version>
        <executions>
          <execution>
            <id>parts</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>makeBom</goal>
            </goals>
            <configuration>
              <projectType>application</projectType>
              <outputFormat>json</outputFormat>
              <outputName>sbom</outputName>
              <!-- A random serial number would break reproducible builds. -->
              <includeBomSerialNumber>false</includeBomSerialNumber>
              <includeTestScope>false</includeTestScope>
              <skipAttach>true</skipAttach>
              <skipNotDeployed>false</skipNotDeployed>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <!-- The bundled Java runtime, for the build machine's platform. -->
            <id>java</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${project.basedir}/java</executable>
              <arguments>
                <argument>${java.home}</argument>
                <argument>${java.modules}</argument>
                <argument>${project.build.directory}/java</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <version>3.8.0</version>
        <configuration>
          <finalName>headrace-${project.version}</finalName>
          <outputDirectory>${release}</outputDirectory>
          <attach>false</attach>
          <tarLongFileMode>posix</tarLongFileMode>
          <overrideUid>0</overrideUid>
          <overrideGid>0</overrideGid>
          <overrideUserName>root</overrideUserName>
          <overrideGroupName>root</overrideGroupName>
        </configuration>
        <executions>
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>archive.xml</descriptor>
              </descriptors>
              <appendAssemblyId>false</appendAssemblyId>
            </configuration>
          </execution>
          <execution>
            <id>archive-with-java</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>archive-with-java.xml</descriptor>
              </descriptors>
              <appendAssemblyId>true</appendAssemblyId>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.vafer</groupId>
        <artifactId>jdeb</artifactId>
        <version>1.15</version>
        <executions>
          <execution>
            <id>debian</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
            <configuration>
              <skipPOMs>false</skipPOMs>
              <attach>false</attach>
              <!-- Jars are already compressed. -->
              <compression>none</compression>
              <controlDir>${project.basedir}/debian/control</controlDir>
              <deb>${release}/headrace_${project.version}_all.deb</deb>
              <dataSet>
                <data>
                  <src>${distribution}</src>
                  <type>directory</type>
                  <includes>lib/*.jar</includes>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/lib/headrace</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <src>${distribution}/headrace</src>
                  <type>file</type>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/lib/headrace</prefix>
                    <filemode>755</filemode>
                  </mapper>
                </data>
                <data>
                  <type>link</type>
                  <linkName>/usr/bin/headrace</linkName>
                  <linkTarget>/usr/lib/headrace/headrace</linkTarget>
                  <symlink>true</symlink>
                </data>
                <data>
                  <src>${project.basedir}/debian/headrace.service</src>
                  <type>file</type>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/lib/systemd/system</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <src>${project.basedir}/debian/headrace-cluster.service</src>
                  <type>file</type>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/lib/systemd/system</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <src>${project.basedir}/debian/rights.conf</src>
                  <type>file</type>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/lib/systemd/system/headrace.service.d</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <src>${project.basedir}/debian/rights.conf</src>
                  <type>file</type>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/lib/systemd/system/headrace-cluster.service.d</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <src>${project.build.directory}/debian/headrace.properties</src>
                  <type>file</type>
                  <conffile>true</conffile>
                  <mapper>
                    <type>perm</type>
                    <prefix>/etc/headrace</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
                <data>
                  <src>${project.build.directory}/debian/doc</src>
                  <type>directory</type>
                  <mapper>
                    <type>perm</type>
                    <prefix>/usr/share/doc/headrace</prefix>
                    <filemode>644</filemode>
                  </mapper>
                </data>
              </dataSet>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>documentation</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${project.build.directory}/documentation"/>
                <exec executable="${java.home}/bin/java" failonerror="true">
                  <arg value="${project.basedir}/DocumentationPackager.java"/>
                  <arg value="${project.basedir}/../.."/>
                  <arg value="${project.build.directory}/documentation"/>
                </exec>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>debian-files</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <mkdir dir="${release}"/>
                <!-- The default configuration, adapted for running as a service. -->
                <copy file="${distribution}/conf/headrace.properties" todir="${project.build.directory}/debian" overwrite="true"/>
                <replaceregexp file="${project.build.directory}/debian/headrace.properties" byline="true"
                               match="^#(data=).*" replace="\1/var/lib/headrace"/>
                <replaceregexp file="${project.build.directory}/debian/headrace.properties" byline="true"
                               match="^#(security=).*" replace="\1on"/>
                <copy todir="${project.build.directory}/debian/doc" overwrite="true">
                  <fileset dir="${project.basedir}/../.." includes="LICENSE,CHANGELOG.md"/>
                  <fileset dir="${project.basedir}" includes="licenses/**"/>
                  <fileset dir="${project.build.directory}" includes="sbom.json"/>
                </copy>
                <copy file="${project.basedir}/licenses/README.md" tofile="${project.build.directory}/debian/doc/copyright" overwrite="true"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>checksums</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <copy file="${project.build.directory}/sbom.json" tofile="${release}/headrace-${project.version}-sbom.json"/>
                <delete file="${release}/SHA256SUMS"/>
                <checksum algorithm="SHA-256" format="MD5SUM" fileext=".sha256" forceoverwrite="true">
                  <fileset dir="${release}" excludes="*.sha256"/>
                </checksum>
                <concat destfile="${release}/SHA256SUMS">
                  <sort>
                    <fileset dir="${release}" includes="*.sha256"/>
                  </sort>
                </concat>
                <delete>
                  <fileset dir="${release}" includes="*.sha256"/>
                </delete>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
