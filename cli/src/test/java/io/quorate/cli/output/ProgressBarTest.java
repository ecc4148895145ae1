package io.quorate.cli.output;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProgressBarTest {
  private final AtomicLong nanos = new AtomicLong(7);
  private final ProgressBar bar = new ProgressBar(nanos::get);

  @Test
  void theRemainingTimeIgnoresWhatWasDoneBeforeTheFirstCall() {
    assertEquals("[##########----------]  50% ", bar.text(0.5));
    nanos.addAndGet(Duration.ofSeconds(3_725).toNanos());
    assertEquals("[###############-----]  75% 1:02:05 left, ", bar.text(0.75));
    assertEquals("[####################] 100% 0:00:00 left, ", bar.text(1.5));
  }

  @Test
  void inputOfUnknownSizeHasNoBar() {
    assertEquals("", bar.text(Double.NaN));
  }
}
