// The Failovers page: the history of leader changes, and the writes that they rolled back.

import {
  Card,
  Empty,
  ErrorBanner,
  Loading,
  NoStatus,
  PageHeader,
  Segmented,
} from "../components/index.js";
import { useCluster } from "../lib/cluster.js";
import { html, loadStylesheet } from "../lib/html.js";
import { navigate } from "../lib/router.js";
import { Changes } from "./failovers/changes.js";
import { HISTORY_LIMIT, useElections } from "./failovers/history.js";
import { Rollbacks } from "./failovers/rollbacks.js";
import { Summary } from "./failovers/summary.js";
import { Timeline } from "./failovers/timeline.js";

await loadStylesheet("pages/failovers.css");

const MINUTE = 60_000;
const RANGES = [
  { value: "15m", label: "15 min", ms: 15 * MINUTE },
  { value: "1h", label: "1 h", ms: 60 * MINUTE },
  { value: "24h", label: "24 h", ms: 24 * 60 * MINUTE },
  { value: "7d", label: "7 days", ms: 7 * 24 * 60 * MINUTE },
  { value: "all", label: "All" },
];

/** The URL's `range` selects the time range, and its `term` the change that is expanded. */
export default function Failovers({ params }) {
  const cluster = useCluster();
  const range = RANGES.find(({ value }) => value === params.get("range")) ?? RANGES.at(-1);
  return html`
    <${PageHeader} title="Failovers" description="Why the leader changed, and what it cost.">
      <${Segmented}
        label="Time range"
        options=${RANGES}
        value=${range.value}
        onChange=${(value) => navigate("/failovers", { range: value })}
      />
    <//>
    ${
      cluster.status
        ? html`
            <${History} cluster=${cluster} range=${range} params=${params} />
            <${Rollbacks} status=${cluster.status} />
          `
        : html`<${NoStatus} cluster=${cluster} />`
    }
  `;
}

function History({ cluster, range, params }) {
  const { status } = cluster;
  const { elections, error } = useElections(status);
  if (!elections) {
    return error
      ? html`<${ErrorBanner} title="Cannot load the leader changes" error=${error} />`
      : html`<${Card}><${Loading} /><//>`;
  }
  if (elections.length === 0) {
    return html`
      <${Card}>
        <${Empty} icon="failover" title="No leader has been recorded yet">
          The history starts when the first leader is ready.
        <//>
      <//>
    `;
  }
  // The records carry the nodes' time, from which the browser's clock may differ.
  const clockMs = status.nodes.find((node) => node.wall_ms > 0)?.wall_ms ?? cluster.updatedMs;
  const nowMs = Math.max(clockMs, elections[0].time_ms + 1000);
  const fromMs = range.ms ? nowMs - range.ms : Math.min(...elections.map((it) => it.time_ms));
  const shown = elections.filter((election) => election.time_ms >= fromMs);
  const selected = params.has("term") ? Number(params.get("term")) : shown[0]?.term;
  const select = (term) =>
    navigate("/failovers", { range: params.get("range"), term }, { replace: true });
  const truncated = elections.length === HISTORY_LIMIT && shown.length === HISTORY_LIMIT;
  const view = { status, elections, shown, fromMs, nowMs, selected, onSelect: select };
  return html`
    ${
      !cluster.error &&
      html`<${ErrorBanner} title="The leader changes may be out of date" error=${error} />`
    }
    <${Summary} ...${view} stale=${cluster.stale} />
    <${Timeline} ...${view} stale=${cluster.stale} />
    <${Changes} ...${view} truncated=${truncated} />
  `;
}
