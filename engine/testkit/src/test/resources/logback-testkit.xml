<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Simulated partitions fail thousands of times per second. -->
  <logger name="io.headrace.engine" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="OUT"/>
  </root>
</configuration>
