package io.quorate.server.cluster.election;

/**
 * A temporary failure that this node detected in itself, such as a process pause or a stalled disk.
 *
 * @param kind the category: disk_stall, pause, gc or connection_lost
 * @param cause a description for operators that is appended to the node's name, such as "was paused
 *     for 900 ms"
 */
public record Stall(String kind, String cause) {}
