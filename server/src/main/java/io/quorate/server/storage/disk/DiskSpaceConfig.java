package io.quorate.server.storage.disk;

import java.time.Duration;

/**
 * The free-space thresholds at which the disk is considered low or full. All sizes are in bytes.
 *
 * @param ballastBytes the size of the file that is deleted when the disk is full; 0 disables it
 * @param lowBytes the usable space below which the disk is {@code LOW}
 * @param fullBytes the usable space, with the ballast in place, below which the disk is {@code
 *     FULL}; at most {@code lowBytes}
 * @param marginBytes the hysteresis: how far free space must exceed a threshold before the state
 *     improves
 * @param pollInterval the time between two checks of the free space
 */
public record DiskSpaceConfig(
    long ballastBytes, long lowBytes, long fullBytes, long marginBytes, Duration pollInterval) {
  public DiskSpaceConfig {
    if (ballastBytes < 0 || fullBytes < 0 || marginBytes < 0 || fullBytes > lowBytes) {
      throw new IllegalArgumentException(
          "expected 0 <= fullBytes <= lowBytes, ballastBytes and marginBytes at least 0, got "
              + "full %d, low %d, ballast %d, margin %d"
                  .formatted(fullBytes, lowBytes, ballastBytes, marginBytes));
    }
  }
}
