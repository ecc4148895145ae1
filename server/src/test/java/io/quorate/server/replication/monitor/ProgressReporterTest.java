package io.quorate.server.replication.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.peer.FakePeerTransport;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProgressReporterTest {
  // The fake clock starts just below Long.MAX_VALUE, so that the tests cover overflow.
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000);
  private final FakeGroup group = new FakeGroup("a", "a", "b", "c").becomeFollower("b", 3);
  private final FakePeerTransport transport = new FakePeerTransport();
  private long index = 5;
  private final ProgressReporter reporter =
      new ProgressReporter(
          group,
          new ProgressReporter.Source() {
            @Override
            public TermIndex applied() {
              return new TermIndex(3, index);
            }

            @Override
            public void describe(Progress.Builder report) {
              report.setOperations(7);
            }
          },
          transport,
          Duration.ofSeconds(5),
          nanos::get);

  @Test
  void reportsAChangedIndexOnEveryRun() {
    assertEquals(2, reportsDuring(2));
    assertEquals("b", transport.notifications.getLast().peer());
    assertEquals(
        index, transport.notifications.getLast().notification().getProgress().getAppliedIndex());
  }

  @Test
  void reportsEveryChangeForOneSecondAfterARequest() {
    assertFalse(reporter.isRequested());
    reporter.onProgressRequested();
    assertTrue(reporter.isRequested());
    reporter.reportChange();
    reporter.reportChange();
    assertEquals(1, transport.notifications.size());
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    assertFalse(reporter.isRequested());
  }

  @Test
  void resendsAnUnchangedIndexAfterARequest() {
    for (int i = 0; i < 20; i++) {
      reporter.run();
    }
    assertEquals(1, transport.notifications.size());
    reporter.onProgressRequested();
    for (int i = 0; i < 2; i++) {
      reporter.run();
    }
    assertEquals(3, transport.notifications.size());
  }

  @Test
  void sendsHeartbeatsWhileTheIndexIsUnchanged() {
    reportsDuring(1);
    for (int second = 0; second < 20; second++) {
      nanos.addAndGet(Duration.ofSeconds(1).toNanos());
      for (int i = 0; i < 100; i++) {
        reporter.run();
      }
    }
    assertEquals(1 + 4, transport.notifications.size());
    assertEquals(4, reporter.heartbeats());
  }

  @Test
  void resendsWhenTheLeaderConsidersItLagging() {
    for (int tick = 0; tick < 40; tick++) {
      if (tick == 20) {
        reporter.requestResend();
      }
      reporter.run();
    }
    assertEquals(2, transport.notifications.size());
    assertEquals(7, transport.notifications.getLast().notification().getProgress().getOperations());
  }

  @Test
  void aLeaderSendsNoReports() {
    group.becomeLeader(3);
    reporter.onProgressRequested();
    assertEquals(0, reportsDuring(20));
  }

  @Test
  void theLeaderRequestsProgressFourTimesPerSecondWhileAWriteWaits() {
    var isWaiting = new AtomicBoolean();
    var requester =
        new ProgressRequester(group.becomeLeader(3), isWaiting::get, transport, nanos::get);
    requester.run();
    assertEquals(0, transport.notifications.size(), "no write is waiting");
    isWaiting.set(true);
    for (int ms = 0; ms < 1000; ms++) {
      requester.run();
      nanos.addAndGet(Duration.ofMillis(1).toNanos());
    }
    assertEquals(
        4, transport.notifications.stream().filter(message -> message.peer().equals("b")).count());
    assertEquals(
        4, transport.notifications.stream().filter(message -> message.peer().equals("c")).count());
    assertEquals(8, transport.notifications.size());
    assertTrue(
        transport.notifications.stream()
            .allMatch(message -> message.notification().hasProgressRequest()));
  }

  private int reportsDuring(int ticks) {
    int before = transport.notifications.size();
    for (int i = 0; i < ticks; i++) {
      index++;
      reporter.run();
    }
    return transport.notifications.size() - before;
  }
}
