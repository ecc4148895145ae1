package io.quorate.server.http.v1;

import static io.quorate.server.security.Rule.CLUSTER_ADMIN;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.EffectiveSetting;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.route.Route.NoParameters;
import io.quorate.server.logging.ProcessLogLevel;
import io.quorate.server.logging.RecentLogs;
import io.quorate.server.logging.RecentLogs.RecentLogEvents;
import java.lang.management.ManagementFactory;
import java.lang.management.MonitorInfo;
import java.lang.management.ThreadInfo;
import java.util.List;
import java.util.function.Supplier;

/**
 * Defines the endpoints under {@code /v1/debug}, from which {@code quorate debug bundle} collects.
 * They describe the contacted node, and work while its Raft group is not running.
 */
public record DebugRoutes(List<EffectiveSetting> settings) {
  record NodeSettings(List<EffectiveSetting> settings) {}

  record ThreadDump(
      @JsonPropertyDescription("the version of the JVM") String jvm,
      long uptimeMs,
      @JsonPropertyDescription("the stacks of all platform threads, in the style of jstack")
          String threads) {}

  public List<Route<?, ?>> all() {
    return List.of(
        get(
            "config",
            "getDebugConfig",
            "returns the contacted node's effective settings, without credentials",
            NodeSettings.class,
            () -> new NodeSettings(settings.stream().map(DebugRoutes::current).toList())),
        get(
            "logs",
            "getDebugLogs",
            "returns the contacted node's recent log events, without secrets or user data",
            RecentLogEvents.class,
            DebugRoutes::logs),
        get(
            "threads",
            "getDebugThreads",
            "returns a thread dump of the contacted node",
            ThreadDump.class,
            DebugRoutes::threads));
  }

  private static <A> Route<NoParameters, A> get(
      String name, String operationId, String summary, Class<A> type, Supplier<A> content) {
    return Route.v1("GET", "/v1/debug/" + name, operationId, summary)
        .other(CLUSTER_ADMIN, NoParameters.class, type, (_, _) -> completedFuture(content.get()));
  }

  private static EffectiveSetting current(EffectiveSetting atStartup) {
    return ProcessLogLevel.get()
        .filter(_ -> atStartup.key().equals(MonitoringSettings.LOG_LEVEL.name()))
        .map(
            level -> new EffectiveSetting(atStartup.key(), level.toString(), "changed at run time"))
        .filter(now -> !now.value().equals(atStartup.value()))
        .orElse(atStartup);
  }

  private static RecentLogEvents logs() {
    return RecentLogs.ofProcess().orElseThrow(DebugRoutes::embeddedNode).snapshot();
  }

  static RequestException embeddedNode() {
    return RequestException.refused(
        "this node is embedded in an application, so its log is that of the application");
  }

  private static ThreadDump threads() {
    var text = new StringBuilder();
    // Listing the synchronizers that threads hold would scan the heap while the node is paused,
    // which could trigger an election.
    for (ThreadInfo thread :
        ManagementFactory.getThreadMXBean()
            .dumpAllThreads(/* lockedMonitors= */ true, /* lockedSynchronizers= */ false)) {
      describe(thread, text);
    }
    return new ThreadDump(
        Runtime.version().toString(),
        ManagementFactory.getRuntimeMXBean().getUptime(),
        text.toString());
  }

  /** Replaces {@link ThreadInfo#toString}, which prints only eight frames. */
  private static void describe(ThreadInfo thread, StringBuilder text) {
    text.append('"').append(thread.getThreadName()).append("\" #").append(thread.getThreadId());
    text.append("\n   java.lang.Thread.State: ").append(thread.getThreadState());
    if (thread.getLockName() != null) {
      text.append(" on ").append(thread.getLockName());
    }
    if (thread.getLockOwnerName() != null) {
      text.append(" owned by \"").append(thread.getLockOwnerName()).append('"');
    }
    text.append('\n');
    StackTraceElement[] frames = thread.getStackTrace();
    for (int depth = 0; depth < frames.length; depth++) {
      text.append("\tat ").append(frames[depth]).append('\n');
      for (MonitorInfo monitor : thread.getLockedMonitors()) {
        if (monitor.getLockedStackDepth() == depth) {
          text.append("\t- locked ").append(monitor).append('\n');
        }
      }
    }
    text.append('\n');
  }
}
