<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d %level %logger{0} %message%n</pattern></encoder>
  </appender>
  <root level="${CLIENT_LOG:-OFF}"><appender-ref ref="console"/></root>
</configuration>
