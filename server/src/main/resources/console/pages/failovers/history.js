// Loads and interprets the records of GET /v1/cluster/elections.

import { useEffect, useState } from "preact/hooks";
import { get } from "../../lib/api.js";
import { formatDuration } from "../../lib/format.js";
import { poll } from "../../lib/hooks.js";

/** The number of leader changes that the page loads. */
export const HISTORY_LIMIT = 200;

/** A record can change without an election, when the previous leader reports its diagnosis. */
const POLL_INTERVAL_MS = 5000;

/** How each category of change is shown, most severe first. Each has its own icon. */
export const CATEGORIES = {
  unplanned: { label: "Unplanned", tone: "danger", icon: "warning" },
  // The record of a promotion does not say whether the previous primary had failed.
  manual: { label: "Manual", tone: "warning", icon: "user" },
  planned: { label: "Planned", tone: "info", icon: "check" },
  startup: { label: "Startup", tone: "neutral", icon: "play" },
};

const BY_KIND = {
  process_exit: (from) => `The process of ${from} exited`,
  connection_lost: (from) => `${from} was cut off from the other nodes`,
  pause: (from) => `${from} froze and stopped responding`,
  gc: (from) => `Garbage collection paused ${from}`,
  disk_stall: (from) => `The disk of ${from} stalled`,
  no_progress: (from) => `${from} was running, but could not serve`,
};

const BY_TRIGGER = {
  bootstrap: () => "The cluster was created",
  restart: (_, to) => `${to} took over after a restart`,
  transfer: (from) => `${from} transferred leadership`,
  step_down: (from) => `${from} stepped down`,
  elect: (from) => `${from} was isolated to cause an election`,
  drain: (from) => `${from} was drained`,
  stop: (from) => `${from} was shut down`,
  remove: (from) => `${from} was being removed`,
  demote: (from) => `${from} was being demoted`,
  witness: (from) => `The witness ${from} handed over leadership`,
  data_mismatch: (from) => `The data on ${from} differed from the majority`,
  disk_full: (from) => `The disk of ${from} was full`,
  lost_quorum: (from) => `${from} lost contact with the majority`,
  timeout: (from) => `Heartbeats from ${from} stopped`,
  promotion: (_, to) => `${to} was promoted`,
  mode_change: () => "The replication mode was changed",
  restore: () => "A backup was restored",
};

/** Returns `{ elections, error }`, newest first. The last list is kept if a request fails. */
export function useElections(status) {
  const [state, setState] = useState({});
  useEffect(() => {
    return poll(async (signal) => {
      try {
        setState(await get("/v1/cluster/elections", { limit: HISTORY_LIMIT }, { signal }));
      } catch (error) {
        if (!signal.aborted) setState(({ elections }) => ({ elections, error }));
      }
    }, POLL_INTERVAL_MS);
  }, [status.leader, status.leader && status.term, status.writable]);
  return state;
}

/** Returns the element of `CATEGORIES` that describes a change. */
export function categoryOf({ trigger, kind }) {
  if (["bootstrap", "restart"].includes(trigger)) return CATEGORIES.startup;
  // Version 1.0.0-rc.2 recorded "elect" as "isolate".
  if (["promotion", "restore", "elect", "isolate"].includes(trigger)) return CATEGORIES.manual;
  const requested = kind === "requested" && !["data_mismatch", "disk_full"].includes(trigger);
  return requested ? CATEGORIES.planned : CATEGORIES.unplanned;
}

/** Returns the cause of a change in a few words. The measured cause outranks the trigger. */
export function headline({ kind, trigger, from, to }) {
  const previous = from || "the previous leader";
  if (Object.hasOwn(BY_KIND, kind)) return BY_KIND[kind](previous);
  if (Object.hasOwn(BY_TRIGGER, trigger)) return BY_TRIGGER[trigger](previous, to);
  return kind === "requested" ? `${previous} gave up leadership` : "The cause is unknown";
}

/**
 * Returns the phases of a change as `{ name, description, startMs, ms }`. The duration `ms` is -1
 * if it was not measured, and `startMs` counts from the start of the outage.
 */
export function phasesOf(election) {
  const { detected_ms: detected, elected_ms: elected, unavailable_ms: total } = election;
  const electedAt = Math.max(0, detected) + Math.max(0, elected);
  const complete = Math.min(detected, elected, total) >= 0;
  return [
    {
      name: "Detecting",
      description:
        categoryOf(election) === CATEGORIES.planned
          ? "until the successor was told to take over"
          : "until the election started",
      startMs: 0,
      ms: detected,
    },
    {
      name: "Electing",
      description: "until the vote was won",
      startMs: Math.max(0, detected),
      ms: elected,
    },
    {
      name: "Recovering",
      description: "until writes were accepted",
      startMs: electedAt,
      ms: complete ? Math.max(0, total - electedAt) : -1,
    },
  ];
}

/** Formats a duration of a record, in which -1 means that it was not measured. */
export function formatMeasured(ms) {
  if (ms < 0) return "Not measured";
  return ms === 0 ? "< 1 ms" : formatDuration(ms);
}
