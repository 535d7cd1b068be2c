<!-- Logging for the compared systems: warnings, and the lines used to detect startup. -->
<configuration>
  <appender name="stdout" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.pravega.segmentstore.server.CacheManager" level="INFO"/>
  <logger name="org.apache.hadoop.hdfs.server.datanode.DataNode" level="INFO"/>
  <root level="WARN">
    <appender-ref ref="stdout"/>
  </root>
</configuration>
