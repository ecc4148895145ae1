// What the actions need to know about the members, and how they send a change.

import { get, request } from "../../lib/api.js";
import { plural } from "../../lib/format.js";

/** Longer than the server's limit of 60 s, so that its more precise error arrives first. */
const CHANGE_TIMEOUT_MS = 75_000;

/** Requests a change. If the node never responds, fails with an unknown outcome. */
export function change(method, path, body) {
  return request(method, path, { body, timeoutMs: CHANGE_TIMEOUT_MS });
}

/** Returns the path of an endpoint for one member. */
export function memberPath(name, endpoint) {
  return `/v1/nodes/${encodeURIComponent(name)}/${endpoint}`;
}

/** Fetches the current status, and returns it with the named member as `{ status, node }`. */
export async function inspect(name) {
  const status = await get("/v1/cluster");
  const node = status.nodes.find(({ id }) => id === name);
  if (!node) throw new Error(`${name} is no longer a member of the cluster`);
  return { status, node };
}

/** Returns whether only a promotion can replace the leader. */
export function hasFixedPrimary(status) {
  return status.replication !== undefined && !status.replication.auto_failover;
}

/** Describes how far a member is behind the leader. */
export function formatLag({ lag_entries: entries, reachable }) {
  if (entries === undefined || !reachable) return "Unknown";
  return entries === 0 ? "Up to date" : `${plural(entries, "entry", "entries")} behind`;
}
