package io.quorate.client.internal;

import io.quorate.client.Topology;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import org.jspecify.annotations.Nullable;

/** A node as this client knows it: its address, its link, its health. Only touched by the loop. */
final class Endpoint {
  private final String address;

  /** Of all requests: how long silence is normal. */
  final RoundTripEstimator roundTrip = new RoundTripEstimator();

  /** Of reads only: how near it is. */
  final RoundTripEstimator reads = new RoundTripEstimator();

  /** From the topology; the address while it is not known. */
  String name;

  boolean voter = true;
  boolean serving = true;
  String region = "";
  int readWeight = 1;

  /** Of its data directory, as it says itself or others say of this address; empty = not known. */
  String id = "";

  /** In the topology, not only a seed. */
  boolean member;

  /**
   * A seed that leads to a member: used while the address that this member advertises is not up.
   */
  boolean standsIn;

  /** Null while there is none, and until its next connection attempt is due. */
  @Nullable Connection link;

  /** Its name is looked up, and a link follows. */
  boolean resolving;

  /** Failed connections or ejections in a row. */
  int failures;

  /** Of these, attempts in a row that ended because their time was over. */
  int timeouts;

  /** When its last link was opened, by {@link System#nanoTime}, until that came up; 0 = it did. */
  long dialled;

  /** Why its last link ended. */
  String trouble = "";

  /** What it said itself when it ended its last link; null when it was not the node that did. */
  @Nullable Error refusal;

  /** It was silent too long; it is asked for a sign of life and avoided meanwhile. */
  boolean suspect;

  Endpoint(String address) {
    this.address = address;
    name = address;
  }

  /** Another cluster's node answers at its address. */
  boolean isStranger() {
    return refusal != null && refusal.getCode() == ErrorCode.WRONG_CLUSTER;
  }

  String address() {
    return address;
  }

  String idOrAddress() {
    return id.isEmpty() ? address : id;
  }

  void is(Topology.Node member) {
    id = member.id();
    name = member.name();
    voter = member.voter();
    serving = member.serving();
    region = member.region();
    readWeight = member.readWeight();
  }

  boolean isUp() {
    return link != null && link.isUp();
  }

  boolean isHealthy() {
    return isUp() && !suspect;
  }

  /** As messages name it: {@code n1 127.0.0.1:7400}. */
  @Override
  public String toString() {
    return name.equals(address) ? address : name + " " + address;
  }
}
