package io.quorate.spring.boot;

import io.quorate.client.QuorateClientBuilder;

/** Adjusts the auto-configured client. Beans of this type run in order, after the properties. */
@FunctionalInterface
public interface QuorateClientCustomizer {
  /** Changes the client's settings. */
  void customize(QuorateClientBuilder builder);
}
