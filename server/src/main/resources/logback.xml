<?xml version="1.0" encoding="UTF-8"?>
<!-- The default logging configuration. Logs go to standard error, because standard output is reserved for command output. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <turboFilter class="io.headrace.server.launch.BrokenConnectionFilter"/>
  <turboFilter class="io.headrace.server.launch.RedundantMessageFilter"/>

  <!-- BookKeeper passes the bookie, the ledger and the error in the MDC instead of the message. -->
  <appender name="stderr" class="io.headrace.server.launch.RateLimitedAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %msg%replace( [%mdc]){'^ \[\]$', ''}%n%rEx{full}</pattern>
    </encoder>
  </appender>
  <appender name="stderr-brief" class="io.headrace.server.launch.RateLimitedAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %msg%replace( [%mdc]){'^ \[\]$', ''}%replace( %ex{short}){'[\r\n]+.*|^ $', ''}%n%nopex</pattern>
    </encoder>
  </appender>

  <root level="WARN">
    <appender-ref ref="stderr"/>
  </root>
  <logger name="io.headrace" level="INFO"/>
  <!-- Storage libraries log without stack traces, unless the log-level setting is debug. -->
  <logger name="org.apache" level="WARN" additivity="false">
    <appender-ref ref="stderr-brief"/>
  </logger>

  <logger name="com.hazelcast" additivity="false">
    <appender-ref ref="stderr-brief"/>
  </logger>
  <!-- The event bus reports each failed attempt to connect to a node. -->
  <logger name="io.vertx.core.eventbus.impl.clustered" additivity="false">
    <appender-ref ref="stderr-brief"/>
  </logger>

  <!-- These warn on every start about optional features: a connection limit and a rack resolver script. -->
  <logger name="org.apache.zookeeper.server.ServerCnxnFactory" level="ERROR"/>
  <logger name="org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicyImpl" level="ERROR"/>
  <!-- These warn about every connection that an election ends or refuses. Headrace reports a missing ensemble itself. -->
  <logger name="org.apache.zookeeper.ClientCnxn" level="ERROR"/>
  <logger name="org.apache.zookeeper.server.NIOServerCnxn" level="ERROR"/>
  <logger name="org.apache.zookeeper.server.quorum.QuorumCnxManager" level="ERROR"/>
  <!-- Warns about the missing key store, although the SSL context is supplied. -->
  <logger name="org.apache.zookeeper.server.auth.X509AuthenticationProvider" level="ERROR"/>
  <!-- Warns in a new cluster that the auditor has not run yet. -->
  <logger name="org.apache.bookkeeper.meta.ZkLedgerUnderreplicationManager" level="ERROR"/>
  <!-- Warns about its worker pool on every bookie shutdown. -->
  <logger name="org.apache.bookkeeper.client.BookKeeper" level="ERROR"/>
  <!-- Warns on every start that some optimizations need access to JDK internals. -->
  <logger name="com.hazelcast.instance.impl.HazelcastInstanceFactory" level="ERROR"/>
  <!-- Reports each attempt to bind a port that is in use. HazelcastDirectory reports it once. -->
  <logger name="com.hazelcast.instance.AddressPicker" level="OFF"/>
</configuration>
