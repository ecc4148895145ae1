// The row of key figures at the top of the overview.

import { Stat } from "../../components/index.js";
import { leaderTitle } from "../../lib/cluster.js";
import {
  capitalize,
  formatAge,
  formatDuration,
  formatNumber,
  formatTerm,
  plural,
} from "../../lib/format.js";
import { html } from "../../lib/html.js";

const HOUR_MS = 3_600_000;

/** Shows the key figures. A `stale` status gets no tones, because it may no longer be true. */
export function Summary({ status, elections, stale }) {
  const stats = [writes, tolerance, leader, lag, backup, archive].map((it) =>
    it(status, elections),
  );
  const stat = ({ note, tone, ...rest }) =>
    html`<${Stat} tone=${stale ? undefined : tone} ...${rest}>${note}<//>`;
  return html`<div class="overview-summary">${stats.map(stat)}</div>`;
}

function writes({ writable, commit_index: index }) {
  return {
    label: "Writes",
    value: writable ? "Available" : "Unavailable",
    tone: writable ? "ok" : "danger",
    note: `Commit index ${formatNumber(index)}`,
  };
}

function tolerance({ mode, replication, nodes, writable, failure_tolerance: spare }) {
  const label = "Failure tolerance";
  if (mode === "primary-replica") {
    const note = `Write quorum of ${replication.members}`;
    return { label, value: "Manual failover", note };
  }
  const voters = nodes.filter((node) => node.voter);
  const reachable = voters.filter((node) => node.reachable).length;
  return {
    label,
    value: spare === 0 ? "None" : plural(spare, "node"),
    tone: spare > 0 ? "ok" : writable ? "warning" : "danger",
    note: `${reachable} of ${plural(voters.length, "voter")} reachable`,
  };
}

function leader(status, elections) {
  const label = capitalize(leaderTitle(status));
  const term = capitalize(formatTerm(status.term));
  if (!status.leader) return { label, value: "None", tone: "danger", note: term };
  const election = elections.find((it) => it.term === status.term);
  // The election was timed by the leader's clock, which may differ from the browser's.
  const now = status.nodes.find((node) => node.id === status.leader)?.wall_ms;
  const age = election && now && `, ${formatAge(now - election.time_ms)}`;
  return { label, value: status.leader, note: html`<a href="#/failovers">${term}</a>${age}` };
}

function lag({ summary, nodes, leader, unreplicated: risk }) {
  const label = "Replication lag";
  const replicas = summary.replica_ids.length;
  if (!leader) return { label, value: "Unknown", note: "No replication" };
  if (replicas === 0) return { label, value: "No replicas", note: "The data has one copy" };
  // An idle leader reports no lag even if none of its replicas is connected.
  const alone = summary.connected_replicas === 0;
  const ms = summary.max_lag_ms;
  return {
    label,
    value: ms === undefined || (alone && ms === 0) ? "Unknown" : formatDuration(ms),
    tone: alone || nodes.some((node) => node.state === "lagging") ? "warning" : undefined,
    note:
      risk?.operations > 0
        ? `${plural(risk.operations, "write")} only on ${leader}`
        : `${summary.connected_replicas} of ${replicas} connected`,
  };
}

function backup({ backup }) {
  const label = "Latest backup";
  if (!backup) return { label, value: "No schedule", note: "Set backup.repository" };
  if (backup.age_ms === undefined) {
    // A node learns of the others' backups only when it next polls the repository.
    const note = html`<a href="#/actions">View backups</a>`;
    return { label, value: "None known", tone: "warning", note };
  }
  // The server and the alert rule use the same factor.
  const overdue = backup.age_ms > 1.5 * backup.interval_ms;
  return {
    label,
    value: shortAge(backup.age_ms),
    tone: overdue ? "warning" : "ok",
    note: `${overdue ? "Overdue; due" : "Scheduled"} every ${formatDuration(backup.interval_ms)}`,
  };
}

function shortAge(ms) {
  return capitalize(formatAge(ms < HOUR_MS ? ms : ms - (ms % HOUR_MS)));
}

function archive({ archive }) {
  const label = "Archive recovery point";
  if (!archive) return { label, value: "Not enabled", note: "Set backup.archive" };
  const age = archive.recovery_point_age_ms;
  if (age === undefined)
    return { label, value: "None yet", tone: "warning", note: "Nothing to restore" };
  const advancing = archive.writer && !archive.error;
  return {
    label,
    value: shortAge(age),
    tone: advancing ? "ok" : "warning",
    note: advancing ? `Written by ${archive.writer}` : "Not advancing",
  };
}
