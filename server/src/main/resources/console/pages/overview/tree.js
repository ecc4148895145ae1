// Arranges the members and mirrors as a tree, in which each node replicates from its parent.

import { leaderTitle, roleOf } from "../../lib/cluster.js";
import { formatDuration } from "../../lib/format.js";

const DISCONNECTED = ["unreachable", "isolated", "disconnected", "diverged", "stopped"];

/**
 * Returns the rows of the tree in depth-first order. Each has `key`, `name`, `role`, `state`,
 * `region`, `depth`, `parent` (a row), `link` (the replication from the parent) and `source` (the
 * node's status). If there is no leader, the root is a row with `vacant` set.
 *
 * @param {boolean} complete false if the status describes only the contacted node
 */
export function topologyRows(status, complete) {
  const members = status.nodes.map((node) => memberRow(status, node));
  const mirrors = status.mirrors.map((mirror) => mirrorRow(status, mirror));
  const rootName = status.leader || status.replication?.primary;
  const root =
    members.find((row) => row.name === rootName) ??
    (complete ? { key: "", name: `No ${leaderTitle(status)}`, vacant: true } : undefined);

  const rows = [];
  function visit(row, parent) {
    if (rows.includes(row)) return;
    rows.push(Object.assign(row, { parent, depth: parent ? parent.depth + 1 : 0 }));
    if (parent) row.link = link(row, row.role === "mirror" || status.leader !== "");
    if (row === root) members.forEach((member) => visit(member, row));
    mirrors
      .filter((mirror) => !row.vacant && mirror.source.upstream_id === row.key)
      .forEach((mirror) => visit(mirror, row));
  }
  // A mirror whose upstream is unknown becomes a root.
  const hasUpstream = (mirror) => mirrors.some((it) => it.key === mirror.source.upstream_id);
  [root, ...members, ...mirrors.filter((mirror) => !hasUpstream(mirror)), ...mirrors]
    .filter(Boolean)
    .forEach((row) => visit(row));
  return rows;
}

function memberRow(status, node) {
  return {
    key: node.node_id,
    name: node.id,
    role: node.role === "witness" ? "witness" : roleOf(status, node),
    state: node.state,
    region: node.region,
    reachable: node.reachable,
    leads: node.id === status.leader,
    successor: node.id === status.successors[0],
    contacted: node.id === status.reported_by,
    source: node,
  };
}

function mirrorRow(status, mirror) {
  return {
    key: mirror.node_id,
    name: mirror.name,
    role: "mirror",
    state: mirror.state,
    region: mirror.region,
    reachable: mirror.state !== "unreachable",
    contacted: mirror.name === status.reported_by,
    source: mirror,
  };
}

function link({ state, source }, hasSource) {
  if (state === "halted") return { tone: "danger", text: "not replicating" };
  if (DISCONNECTED.includes(state)) return { tone: "danger", text: "no contact" };
  if (!hasSource) return { tone: "neutral", text: "waiting", idle: true };
  const tone = ["running", "following", "draining"].includes(state) ? "neutral" : "warning";
  if (source.lag_entries === undefined) return { tone, text: "lag unknown" };
  if (source.lag_entries === 0) return { tone, text: "in sync" };
  if (!(source.lag_ms >= 0)) return { tone, text: "lag unknown" };
  // The leader samples its commit times, so it reports a shorter lag as 0.
  const lag = source.lag_ms === 0 ? "< 0.5 s" : formatDuration(source.lag_ms);
  return { tone, text: `${lag} behind` };
}
