package io.quorate.server.replication.promotion;

import io.quorate.server.api.RequestException;

/** Rejects a promotion because the cluster has a working, elected leader. Nothing has changed. */
public final class ElectedLeaderException extends RequestException {
  private static final long serialVersionUID = 1;

  private final String target;

  ElectedLeaderException(String target) {
    super(
        refused(
                "this cluster elects its leader and already has one; use `quorate leader step-down"
                    + " --to NODE` to change it")
            .error());
    this.target = target;
  }

  /** Returns the ID of the requested member, or an empty string if the request named none. */
  public String target() {
    return target;
  }
}
