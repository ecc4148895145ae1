package io.quorate.server.node.group;

import io.quorate.server.admin.AdminForwarder;
import io.quorate.server.cluster.admin.ActivityService;
import io.quorate.server.cluster.admin.AuthAdmin;
import io.quorate.server.cluster.admin.ClusterAdmin;
import io.quorate.server.cluster.admin.LoadService;
import io.quorate.server.cluster.election.ElectionRecorder;

/** The components of a group that serve administrative calls. */
public record GroupAdmin(
    AdminForwarder forwarder,
    ClusterAdmin cluster,
    AuthAdmin auth,
    ElectionRecorder elections,
    ActivityService activity,
    LoadService load) {}
