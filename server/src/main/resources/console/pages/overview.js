import { Banner, Card, Message, NoStatus, PageHeader } from "../components/index.js";
import { get } from "../lib/api.js";
import { useCluster } from "../lib/cluster.js";
import { formatDateTime, plural } from "../lib/format.js";
import { useRequest } from "../lib/hooks.js";
import { classes, html, loadStylesheet } from "../lib/html.js";
import { Activity } from "./overview/activity.js";
import { NodeTable } from "./overview/node-table.js";
import { Summary } from "./overview/summary.js";
import { Topology } from "./overview/topology.js";
import { topologyRows } from "./overview/tree.js";

await Promise.all(["vendor/uplot.css", "pages/overview.css"].map(loadStylesheet));

const CERTIFICATE_NOTICE_MS = 14 * 24 * 3600 * 1000;

/** The state of the cluster at a glance. */
export default function Overview({ params }) {
  const cluster = useCluster();
  const { status } = cluster;
  return html`
    <${PageHeader} title="Overview" description=${status && describe(status)} />
    ${
      status
        ? html`<${Dashboard} cluster=${cluster} params=${params} />`
        : html`<${NoStatus} cluster=${cluster} />`
    }
  `;
}

function Dashboard({ cluster: { status, stale, localOnly }, params }) {
  const complete = !localOnly && status.nodes.length > 0;
  // Without the history, the page only lacks the time of the election and the charts' markers.
  const { data: elections = [] } = useRequest(
    async (signal) =>
      complete ? (await get("/v1/cluster/elections", { limit: 20 }, { signal })).elections : [],
    [complete, status.term, status.writable],
  );
  const rows = topologyRows(status, complete);
  return html`
    <div class=${classes("stack", stale && "overview-stale")}>
      ${complete && html`<${Summary} status=${status} elections=${elections} stale=${stale} />`}
      <${Warnings} status=${status} />
      ${complete && html`<${Activity} status=${status} elections=${elections} params=${params} />`}
      <${Card} title="Nodes" flush><${NodeTable} rows=${rows} /><//>
      <${Card} title="Topology" flush><${Topology} rows=${rows} /><//>
    </div>
  `;
}

function describe({ mode, replication, nodes, mirrors }) {
  if (!mode || nodes.length === 0) return undefined;
  return [
    replication ? `Primary-replica, ${replication.mode}` : "Consensus",
    replication && (replication.auto_failover ? "automatic failover" : "manual failover"),
    plural(nodes.length, "member"),
    mirrors.length > 0 && plural(mirrors.length, "mirror"),
  ]
    .filter(Boolean)
    .map((part) => part.replaceAll(" ", "\xa0"))
    .join(" · ");
}

function Warnings({ status }) {
  // During an outage, the banner above the page and the table show the unreachable nodes.
  const nodes = status.nodes.filter((node) => node.reachable || status.writable);
  const warnings = [...status.warnings, ...nodes.flatMap(nodeWarnings)];
  if (warnings.length === 0) return null;
  const messages = warnings.map((text) => html`<${Message} text=${text} />`);
  return html`
    <${Banner} tone="warning" title=${warnings.length > 1 && plural(warnings.length, "warning")}>
      ${
        warnings.length > 1
          ? html`<ul>
              ${messages.map((message) => html`<li>${message}</li>`)}
            </ul>`
          : messages
      }
    <//>
  `;
}

function nodeWarnings({ id, reason, security, wall_ms: now }) {
  const expiring = (security?.certificates ?? [])
    .filter((it) => it.expires_ms - now < CERTIFICATE_NOTICE_MS)
    .map((it) => `the ${it.purpose} certificate is valid until ${formatDateTime(it.expires_ms)}`);
  return [
    reason,
    security?.reload_error && `cannot reload the TLS files: ${security.reload_error}`,
    ...expiring,
  ]
    .filter(Boolean)
    .map((text) => `Node ${id}: ${text}`);
}
