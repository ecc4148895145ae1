<configuration>
  <!-- One line per event, to standard output: whoever runs the node (systemd, a container, a terminal) keeps it. -->
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <charset>UTF-8</charset>
      <!-- A stack trace follows on lines of its own. -->
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z', UTC} %-5level %logger{0} %replace(%msg){'[\r\n]+', ' | '}%n%ex</pattern>
    </encoder>
  </appender>
  <logger name="io.quorate" level="INFO"/>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- S3 failures are reported through exceptions; warnings would be mixed into the output of backup commands. -->
  <logger name="software.amazon.awssdk" level="ERROR"/>
  <logger name="org.apache.hc" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="STDOUT"/>
  </root>
  <!-- Whether a host has a hardware address is nothing that anybody can act on. -->
  <logger name="io.grpc.netty.shaded.io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <logger name="org.apache.ratis.thirdparty.io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <!-- It says at WARN, many times a second, that a peer is away; status and metrics say it better. -->
  <logger name="org.apache.ratis.grpc.server" level="ERROR"/>
  <!-- A peer that stops is an error with a stack trace there; what fails for good is reported by DivisionSupervisor. -->
  <logger name="org.apache.ratis.server.RaftServer$Division" level="OFF"/>
  <!-- Repeats, with its whole stack, what RatisGroup has said of an entry that could not be applied. -->
  <logger name="org.apache.ratis.server.impl.StateMachineUpdater" level="OFF"/>
</configuration>
