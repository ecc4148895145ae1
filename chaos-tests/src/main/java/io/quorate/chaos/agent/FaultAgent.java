package io.quorate.chaos.agent;

import io.quorate.engine.Engine;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.security.ProtectionDomain;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Phaser;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A Java agent that is loaded into a running node, so that the node can start with exactly the
 * production options. Only a restart releases the threads that it blocks.
 */
public final class FaultAgent {
  private static final List<String> PROXY_SCHEMES = List.of("http", "https");

  private FaultAgent() {}

  /** Runs {@code deadlock}, {@code apply}, {@code proxy,HOST,PORT} or {@code no-proxy}. */
  public static void agentmain(String command, Instrumentation instrumentation)
      throws ReflectiveOperationException, UnmodifiableClassException {
    var words = command.split(",", -1);
    switch (words[0]) {
      case "deadlock" -> deadlock(instrumentation);
      case "apply" -> {
        instrumentation.addTransformer(new ApplyBlocker(), true);
        instrumentation.retransformClasses(Engine.class);
      }
      case "proxy" -> {
        for (var scheme : PROXY_SCHEMES) {
          System.setProperty(scheme + ".proxyPort", words[2]);
          System.setProperty(scheme + ".proxyHost", words[1]);
        }
      }
      case "no-proxy" -> PROXY_SCHEMES.forEach(each -> System.clearProperty(each + ".proxyHost"));
      default -> throw new IllegalArgumentException("unknown command: " + command);
    }
  }

  /** Deadlocks two threads, one of which holds the monitor of Ratis' {@code RaftServerImpl}. */
  private static void deadlock(Instrumentation instrumentation)
      throws ReflectiveOperationException {
    var opens = Map.of("java.lang", Set.of(FaultAgent.class.getModule()));
    instrumentation.redefineModule(
        Thread.class.getModule(), Set.of(), Map.of(), opens, Set.of(), Map.of());
    for (var thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().endsWith("-StateMachineUpdater")) {
        var server = field(field(field(thread, "holder"), "task"), "server");
        var other = new Object();
        var bothLocked = new Phaser(2);
        Thread.ofPlatform().daemon().start(() -> lockBoth(server, other, bothLocked));
        Thread.ofPlatform().daemon().start(() -> lockBoth(other, server, bothLocked));
      }
    }
  }

  private static void lockBoth(Object first, Object second, Phaser bothLocked) {
    synchronized (first) {
      bothLocked.arriveAndAwaitAdvance();
      report();
      synchronized (second) {
        throw new IllegalStateException("the deadlock has ended");
      }
    }
  }

  private static Object field(Object object, String name) throws ReflectiveOperationException {
    var type = object instanceof Thread ? Thread.class : object.getClass();
    var field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field.get(object);
  }

  /** Never returns. The transformed {@link Engine} calls this method. */
  public static void block() {
    report();
    while (true) {
      LockSupport.park();
      var _ = Thread.interrupted();
    }
  }

  /** Writes the line by which the benchmark verifies that the fault has taken effect. */
  private static void report() {
    System.err.println("FaultAgent has blocked " + Thread.currentThread().getName());
  }

  /** Inserts a call of {@link #block} at the start of the engine's apply methods. */
  private static final class ApplyBlocker implements ClassFileTransformer, CodeTransform {
    @Override
    public byte @Nullable [] transform(
        ClassLoader loader, String name, Class<?> type, ProtectionDomain domain, byte[] bytes) {
      if (type != Engine.class) return null;
      var transform =
          ClassTransform.transformingMethodBodies(
              method -> method.methodName().equalsString("apply"), this);
      return ClassFile.of().transformClass(ClassFile.of().parse(bytes), transform);
    }

    @Override
    public void atStart(CodeBuilder code) {
      code.invokestatic(ClassDesc.of(FaultAgent.class.getName()), "block", ConstantDescs.MTD_void);
    }

    @Override
    public void accept(CodeBuilder code, CodeElement element) {
      code.with(element);
    }
  }
}
