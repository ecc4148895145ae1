<configuration>
  <!-- Logs one line per event to standard output, for systemd, the container runtime or the terminal to collect. -->
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <charset>UTF-8</charset>
      <!-- Stack traces follow on separate lines. -->
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z', UTC} %-5level %logger{0} %replace(%msg){'[\r\n]+', ' | '}%n%ex</pattern>
    </encoder>
  </appender>
  <logger name="io.quorate" level="INFO"/>
  <!-- log.level hides neither its own changes nor the captured output of hooks and of the JVM. -->
  <logger name="io.quorate.server.logging.ProcessLogLevel" level="INFO"/>
  <logger name="io.quorate.output" level="INFO"/>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- S3 failures are reported through exceptions; warnings would be mixed into the output of backup commands. -->
  <logger name="software.amazon.awssdk" level="ERROR"/>
  <!-- Its error about a proxy variable can quote the credentials. -->
  <logger name="software.amazon.awssdk.utils.internal.proxy" level="OFF"/>
  <logger name="org.apache.hc" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="STDOUT"/>
  </root>
  <!-- Warnings about a missing MAC address are not actionable. -->
  <logger name="io.grpc.netty.shaded.io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <logger name="org.apache.ratis.thirdparty.io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <!-- Ratis warns many times a second about an unreachable peer. Status and metrics already report this. -->
  <logger name="org.apache.ratis.grpc.server" level="ERROR"/>
  <!-- Ratis logs a stack trace whenever a peer stops. RaftMemberSupervisor reports permanent failures. -->
  <logger name="org.apache.ratis.server.RaftServer$Division" level="OFF"/>
  <!-- StateMachineCallbacks already logs entries that fail to apply. This logger would repeat that with a stack trace. -->
  <logger name="org.apache.ratis.server.impl.StateMachineUpdater" level="OFF"/>
  <!-- StateMachineCallbacks also logs failed full syncs. This logger would add each notice that reaches a stopping member. -->
  <logger name="org.apache.ratis.server.impl.SnapshotInstallationHandler" level="OFF"/>
</configuration>
