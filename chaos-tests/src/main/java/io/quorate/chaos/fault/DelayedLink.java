package io.quorate.chaos.fault;

import java.lang.foreign.AddressLayout;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.time.Duration;
import java.util.PriorityQueue;
import java.util.SplittableRandom;

/**
 * Connects two TAP devices and delays each Ethernet frame between them by an independent random
 * time, which also reorders frames. It replaces netem on kernels that lack it. A dedicated thread
 * forwards the frames.
 */
public final class DelayedLink implements AutoCloseable {
  private static final String DEVICE = "/dev/net/tun";
  private static final int O_RDWR_NONBLOCK = 2 | 2048;
  private static final long TUNSETIFF = 0x4004_54caL;

  /** {@code IFF_TAP | IFF_NO_PI}: raw Ethernet frames without a packet information header. */
  private static final short TAP = 0x1002;

  private static final int NAME_BYTES = 16;
  private static final int REQUEST_BYTES = 40;
  private static final int FRAME_BYTES = 65_600;
  private static final short POLLIN = 1;
  private static final int POLLFD_BYTES = 8;
  private static final int IDLE_MS = 20;

  private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT;
  private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG;
  private static final AddressLayout POINTER = ValueLayout.ADDRESS;
  private static final MethodHandle OPEN =
      function("open", FunctionDescriptor.of(INT, POINTER, INT), Linker.Option.firstVariadicArg(2));
  private static final MethodHandle IOCTL =
      function(
          "ioctl",
          FunctionDescriptor.of(INT, INT, LONG, POINTER),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle READ =
      function("read", FunctionDescriptor.of(LONG, INT, POINTER, LONG));
  private static final MethodHandle WRITE =
      function("write", FunctionDescriptor.of(LONG, INT, POINTER, LONG));
  private static final MethodHandle POLL =
      function("poll", FunctionDescriptor.of(INT, POINTER, LONG, INT));
  private static final MethodHandle CLOSE = function("close", FunctionDescriptor.of(INT, INT));

  @SuppressWarnings("restricted") // the test JVMs enable native access
  private static MethodHandle function(
      String name, FunctionDescriptor descriptor, Linker.Option... options) {
    var linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().find(name).orElseThrow(), descriptor, options);
  }

  /** A queued frame and the time at which it is due for delivery. */
  private record Frame(long due, int to, MemorySegment bytes) implements Comparable<Frame> {
    @Override
    public int compareTo(Frame other) {
      return Long.compare(due, other.due);
    }
  }

  private final Arena memory = Arena.ofShared();
  private final MemorySegment buffer = memory.allocate(FRAME_BYTES);
  private final MemorySegment polled = memory.allocate(2 * POLLFD_BYTES, 4);
  private final int[] devices = new int[2];
  private final PriorityQueue<Frame> frames = new PriorityQueue<>();
  private final long delayNanos;
  private final long jitterNanos;
  private final SplittableRandom random;
  private final Thread thread;
  private volatile boolean closed;

  /**
   * Creates two TAP devices, named {@code left} and {@code right}. A frame that is sent to one
   * device comes out of the other after {@code delay} plus a random time of up to {@code jitter}.
   */
  public DelayedLink(
      String left, String right, Duration delay, Duration jitter, SplittableRandom random) {
    this.delayNanos = delay.toNanos();
    this.jitterNanos = jitter.toNanos();
    this.random = random;
    devices[0] = device(left);
    devices[1] = device(right);
    thread = Thread.ofPlatform().name("delay-line").daemon().start(this::copy);
  }

  private int device(String name) {
    try {
      var device = (int) OPEN.invoke(memory.allocateFrom(DEVICE), O_RDWR_NONBLOCK);
      if (device < 0) throw new AssertionError("cannot open " + DEVICE);
      var request = memory.allocate(REQUEST_BYTES);
      request.setString(0, name);
      request.set(ValueLayout.JAVA_SHORT, NAME_BYTES, TAP);
      if ((int) IOCTL.invoke(device, TUNSETIFF, request) != 0) {
        throw new AssertionError("cannot create network device " + name);
      }
      return device;
    } catch (Throwable e) {
      throw new AssertionError("cannot inject network delay on this machine: " + e.getMessage(), e);
    }
  }

  private void copy() {
    try {
      while (!closed) {
        poll();
        for (var from = 0; from < devices.length; from++) receive(from);
        deliver();
      }
    } catch (Throwable e) {
      throw new AssertionError(
          "the simulated slow network link failed to forward an Ethernet frame", e);
    }
  }

  private void poll() throws Throwable {
    for (var i = 0; i < devices.length; i++) {
      polled.set(INT, (long) i * POLLFD_BYTES, devices[i]);
      polled.set(ValueLayout.JAVA_SHORT, (long) i * POLLFD_BYTES + 4, POLLIN);
      polled.set(ValueLayout.JAVA_SHORT, (long) i * POLLFD_BYTES + 6, (short) 0);
    }
    var _ = (int) POLL.invoke(polled, (long) devices.length, frames.isEmpty() ? IDLE_MS : 1);
  }

  private void receive(int from) throws Throwable {
    while (true) {
      var length = (int) (long) READ.invoke(devices[from], buffer, (long) FRAME_BYTES);
      if (length <= 0) return;
      var due = System.nanoTime() + delayNanos + (long) (jitterNanos * random.nextDouble());
      var bytes = buffer.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE);
      frames.add(new Frame(due, devices[1 - from], MemorySegment.ofArray(bytes)));
    }
  }

  private void deliver() throws Throwable {
    while (!frames.isEmpty() && frames.peek().due() <= System.nanoTime()) {
      var frame = frames.remove();
      var length = frame.bytes().byteSize();
      MemorySegment.copy(frame.bytes(), 0, buffer, 0, length);
      // If the device's queue is full, the frame is dropped, as it would be by a switch.
      var _ = (long) WRITE.invoke(frame.to(), buffer, length);
    }
  }

  /** Stops forwarding and removes both devices. */
  @Override
  public void close() {
    closed = true;
    try {
      thread.join();
      for (var device : devices) {
        var _ = (int) CLOSE.invoke(device);
      }
    } catch (Throwable e) {
      throw new AssertionError("cannot stop the simulated slow network link", e);
    } finally {
      memory.close();
    }
  }
}
