<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- The reader group simulation dead-letters thousands of events. -->
  <logger name="io.headrace.client.internal.group.DeliveryDispatcher" level="ERROR"/>
  <!-- Netty reports leaks at ERROR level; anything below WARN is noise. -->
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
