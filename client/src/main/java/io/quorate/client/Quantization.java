package io.quorate.client;

/** Specifies whether a vector index may compress vectors to one byte per dimension. */
public enum Quantization {
  /** Quantizes large index segments if a sample shows that this preserves the nearest neighbors. */
  AUTO,
  /** Always compares vectors at full precision, which needs up to four times the page cache. */
  OFF
}
