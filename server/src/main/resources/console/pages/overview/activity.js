// The charts of throughput and latency.

import { useEffect, useState } from "preact/hooks";
import { Card, Message, Segmented } from "../../components/index.js";
import { get } from "../../lib/api.js";
import { leaderTitle } from "../../lib/cluster.js";
import { UNKNOWN, capitalize, formatDuration, formatNumber } from "../../lib/format.js";
import { poll } from "../../lib/hooks.js";
import { html } from "../../lib/html.js";
import { navigate } from "../../lib/router.js";
import { Chart } from "./chart.js";

const MAX_WINDOW_MS = 15 * 60_000;
const POLL_INTERVAL_MS = 2000;
const OVERLAP_MS = 6000;
const WINDOWS = [1, 5, 15].map((minutes) => ({ value: minutes, label: `${minutes} min` }));

const THROUGHPUT = [
  { field: "writes_per_second", label: "Writes", color: "chart-1", fill: true },
  { field: "reads_per_second", label: "Reads", color: "chart-2", fill: true },
  { field: "errors_per_second", label: "Errors", color: "danger", hideIfZero: true },
];
const LATENCY = [
  { field: "write_p50_ms", label: "Write p50", color: "chart-1" },
  { field: "write_p99_ms", label: "Write p99", color: "chart-1", dashed: true },
  { field: "read_p50_ms", label: "Read p50", color: "chart-2" },
  { field: "read_p99_ms", label: "Read p99", color: "chart-2", dashed: true },
];

/**
 * The samples seen so far, by time. They are never replaced, because a later response lacks the
 * requests of any node that has died since.
 */
const history = new Map();
let fetchedMs = -Infinity;

async function fetchActivity(signal) {
  const now = Date.now();
  const windowMs = Math.min(MAX_WINDOW_MS, Math.max(0, now - fetchedMs) + OVERLAP_MS);
  const reply = await get("/v1/cluster/activity", { window_ms: windowMs }, { signal });
  fetchedMs = now;
  for (const sample of reply.samples) {
    if (!history.has(sample.time_ms)) history.set(sample.time_ms, sample);
  }
  const endMs = reply.samples.length > 0 ? Math.max(...history.keys()) : undefined;
  for (const time of history.keys()) {
    if (time < endMs - MAX_WINDOW_MS) history.delete(time);
  }
  return { endMs, intervalMs: reply.interval_ms, missing: reply.missing };
}

function formatRate(rate, { partial }) {
  return rate == null ? UNKNOWN : `${partial ? "≥ " : ""}${formatNumber(rate)}/s`;
}

/** Shows the requests of all members, with a marker at each of the `elections`. */
export function Activity({ status, elections, params }) {
  const [{ endMs = Date.now(), intervalMs = 2000, missing = [], error }, setState] = useState({});
  useEffect(() => {
    const update = (signal) =>
      fetchActivity(signal).then(setState, (error) => setState((last) => ({ ...last, error })));
    return poll(update, POLL_INTERVAL_MS);
  }, []);

  const minutes = WINDOWS.find((it) => String(it.value) === params.get("minutes"))?.value ?? 5;
  const onMirror = status.mirrors.some(({ name }) => name === status.reported_by);
  // An interval without a sample gets an empty one, so that the lines have a gap there.
  const count = (minutes * 60_000) / intervalMs;
  const samples = Array.from({ length: count + 1 }, (_, index) => {
    const time = endMs - (count - index) * intervalMs;
    const sample = history.get(time) ?? { time_ms: time };
    // A mirror's chart shows only its own requests, which it knows exactly.
    return onMirror ? { ...sample, partial: false } : sample;
  });
  const title = capitalize(leaderTitle(status));
  const markers = elections.map(({ time_ms, to }) => ({ time: time_ms, label: `${title} ${to}` }));
  const scope = onMirror
    ? `Requests to ${status.reported_by} only`
    : missing.length > 0 && `No data from ${missing.join(", ")}`;
  const controls = html`
    ${scope && html`<span class="muted small">${scope}</span>`}
    <${Segmented}
      label="Time range"
      options=${WINDOWS}
      value=${minutes}
      onChange=${(value) => navigate("/", { minutes: value }, { replace: true })}
    />
  `;
  return html`
    <${Card} title="Activity" actions=${controls}>
      <div class="overview-charts">
        <${Chart}
          title="Throughput"
          unit="requests/s"
          series=${THROUGHPUT}
          samples=${samples}
          markers=${markers}
          format=${formatRate}
        />
        <${Chart}
          title="Latency"
          unit="ms"
          series=${LATENCY}
          samples=${samples}
          markers=${markers}
          format=${formatDuration}
        />
      </div>
      ${
        error &&
        html`<p class="muted small">
          The charts are not up to date. <${Message} text=${error.message} />
        </p>`
      }
    <//>
  `;
}
