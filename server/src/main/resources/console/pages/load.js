// The Load page: which clients and data cause the load, as `quorate top` does.

import { useEffect, useState } from "preact/hooks";
import {
  Banner,
  Card,
  Empty,
  ErrorBanner,
  Loading,
  NoStatus,
  PageHeader,
  Segmented,
  Stat,
  Table,
} from "../components/index.js";
import { get } from "../lib/api.js";
import { useCluster } from "../lib/cluster.js";
import {
  UNKNOWN,
  formatBytes,
  formatDuration,
  formatNumber,
  formatTime,
  label,
} from "../lib/format.js";
import { poll } from "../lib/hooks.js";
import { html, loadStylesheet } from "../lib/html.js";
import { navigate } from "../lib/router.js";
import { fromText, readField, toName } from "./data/bytes.js";
import { shareColumn } from "./data/share.js";

await Promise.all([loadStylesheet("pages/data/data.css"), loadStylesheet("pages/load.css")]);

const POLL_INTERVAL_MS = 3000;
const VIEWS = [
  { value: "top", label: "Top", route: "top", Content: Top },
  { value: "slow", label: "Slow requests", route: "top", limit: 50, Content: Slow },
  { value: "clients", label: "Clients", route: "clients", Content: Clients },
  { value: "watches", label: "Watches", route: "watches", Content: Watches },
];
const micros = (value) => formatDuration(value / 1000);
/** Execution times have one unit, so that the rows of a table can be compared at a glance. */
const seconds = (value) => `${(Math.ceil(value / 1000) / 1000).toFixed(3)} s`;
const FIGURES = [
  { value: "requests", label: "Requests", field: "requests", format: formatNumber },
  { value: "refused", label: "Refused", field: "refused", format: formatNumber },
  { value: "bytes", label: "Bytes", field: "bytes", format: formatBytes },
  { value: "time", label: "Execution time", field: "execution_micros", format: seconds },
];
const SORTS = FIGURES.filter((it) => it.value !== "refused");
const RANKINGS = {
  clients: "Client",
  users: "User",
  keys: "Key",
  prefixes: "Prefix",
  collections: "Collection",
};
const ESTIMATED = "There were too many names to count, so the figures are lower bounds.";

/** The URL's `view` selects the report, and its `sort` the figure that ranks the top sources. */
export default function Load({ params }) {
  const cluster = useCluster();
  const chosen = (options, name) =>
    options.find(({ value }) => value === params.get(name)) ?? options[0];
  const view = chosen(VIEWS, "view");
  const sort = view.value === "top" ? chosen(SORTS, "sort").value : undefined;
  const show = (name) => (value) => navigate("/load", { [name]: value });
  return html`
    <${PageHeader} title="Load" description="Which clients and data keep the cluster busy.">
      ${sort && html`<${Segmented} label="Rank by" options=${SORTS} value=${sort} onChange=${show("sort")} />`}
      <${Segmented} label="View" options=${VIEWS} value=${view.value} onChange=${show("view")} />
    <//>
    ${cluster.status ? html`<${Report} key=${view.value} view=${view} sort=${sort} />` : html`<${NoStatus} cluster=${cluster} />`}
  `;
}

function Report({ view, sort }) {
  const [{ report, error }, setState] = useState({});
  async function load(signal) {
    try {
      setState({
        report: await get(`/v1/cluster/${view.route}`, { sort, limit: view.limit }, { signal }),
      });
    } catch (error) {
      if (!signal.aborted) setState((previous) => ({ ...previous, error }));
    }
  }
  useEffect(() => poll(load, POLL_INTERVAL_MS), [sort]);
  if (!report) {
    return error
      ? html`<${ErrorBanner} title="Cannot load the report" error=${error} />`
      : html`<${Card}><${Loading} /><//>`;
  }
  const { missing, excluded, restricted } = report.coverage;
  const notes = [
    excluded.length > 0 &&
      `Members and mirrors report separately. Not included: ${excluded.join(", ")}.`,
    restricted && "Only your own clients and the data that you may read are named.",
    report.more && "Only the first 100 entries are shown.",
    report.estimated && ESTIMATED,
  ].filter(Boolean);
  const silent = `No response from ${missing.join(", ")}, whose clients are not included.`;
  return html`
    <${ErrorBanner} title="The report is out of date" error=${error} />
    ${missing.length > 0 && html`<${Banner} tone="warning">${silent}<//>`}
    ${notes.length > 0 && html`<${Banner}>${notes.join(" ")}<//>`}
    <${view.Content} report=${report} sort=${sort} />
  `;
}

function clientName(client) {
  if (!client) return UNKNOWN;
  const { name, host, user } = client;
  if (!host) return user;
  return html`${name && `${toName(fromText(name))}@`}<wbr />${host}${user && ` (${user})`}`;
}

function targetName(target) {
  const name = toName(readField(target, "name")) || '""';
  return html`<span class="mono">${name}${target.truncated && "…"}</span>`;
}

const kindAndName = (target) => target && html`${target.kind} ${targetName(target)}`;
const text = (header, cell, optional) => ({ header, cell, optional, class: "load-name" });
const number = (header, cell, optional) => ({ header, cell, optional, numeric: true });
const CLIENT = text("Client", (row) => clientName(row.client));
const NODES = text("Nodes", (row) => row.nodes.join(", "), true);
const WATCHES = number("Watches", (row) => formatNumber(row.watches));

/** Zero is a dash, because it is meaningless as a lower bound. */
const figure = (bound, value, format) => (value > 0 ? bound + format(value) : UNKNOWN);

/** Narrow screens show only the figure that is named by `sort`. */
function figures(sort, bound = "") {
  return FIGURES.map((it) =>
    number(it.label, (row) => figure(bound, row.load[it.field], it.format), it.value !== sort),
  );
}

function List({ title, columns, rows, empty, ...card }) {
  return html`
    <${Card} title=${title} flush ...${card}>
      <${Table}
        label=${title}
        columns=${columns}
        rows=${rows}
        empty=${html`<${Empty} title=${empty} />`}
      />
    <//>
  `;
}

function Top({ report, sort }) {
  const ranked = FIGURES.find((it) => it.value === sort).field;
  function total(it) {
    const dominant = report.dominant_clients.find((each) => each.figure === it.value);
    const source =
      dominant && html`<strong>${dominant.percent}%</strong> from ${clientName(dominant.client)}`;
    return html`<${Stat} label=${it.label} value=${it.format(report.total[it.field])}
      >${source}<//
    >`;
  }
  function ranking([field, header]) {
    const { entries, estimated } = report[field];
    if (entries.length === 0 && field !== "clients") return null;
    const bound = estimated ? "≥ " : "";
    const columns = [
      text(header, (row) => (row.target ? targetName(row.target) : clientName(row.client))),
      field !== "clients" && text("Mostly from", (row) => clientName(row.main_client), true),
      shareColumn((row) => row.load[ranked], report.total[ranked]),
      ...figures(sort, bound),
      number("Scanned", (row) => figure(bound, row.load.scanned, formatNumber), true),
    ];
    return html`<${List}
      key=${field}
      class="load-ranking"
      title="Top ${field}"
      description=${estimated && ESTIMATED}
      columns=${columns}
      rows=${entries}
      empty="No requests in the last minute"
    />`;
  }
  return html`
    <p class="muted">In the last ${Math.round(report.window_ms / 1000)} s</p>
    <div class="grid load-totals">${FIGURES.map(total)}</div>
    ${Object.entries(RANKINGS).map(ranking)}
  `;
}

function Slow({ report }) {
  function request(row) {
    const details = [
      row.fields.length > 0 && `By ${row.fields.join(", ")}`,
      row.load.scanned > 0 && `Scanned ${formatNumber(row.load.scanned)}`,
      row.outcome !== "ok" && label(row.outcome),
      ...row.phases.map((it) => `${label(it.phase)} ${micros(it.micros)}`),
    ];
    return html`
      <div><strong>${label(row.operation)}</strong> ${row.target && targetName(row.target)}</div>
      <div class="muted small">${details.filter(Boolean).join(" · ")}</div>
    `;
  }
  const columns = [
    { header: "Time", optional: true, cell: (row) => formatTime(row.time_ms) },
    { header: "Node", optional: true, cell: (row) => row.node },
    { ...CLIENT, optional: true },
    text("Request and phases", request),
    number("Duration", (row) => micros(row.duration_micros)),
  ];
  return html`<${List}
    title="Slow requests"
    description="A sample from the last 15 minutes, newest first."
    columns=${columns}
    rows=${report.slow_requests}
    empty="No slow requests"
  />`;
}

function Clients({ report }) {
  const connections = number("Connections", (row) => formatNumber(row.connections), true);
  return html`<${List}
    title="Clients"
    description="Connected clients, and those with requests in the last minute."
    columns=${[CLIENT, NODES, connections, WATCHES, ...figures("requests")]}
    rows=${report.clients}
    empty="No clients"
  />`;
}

function Watches({ report }) {
  const rest = [
    NODES,
    WATCHES,
    number("Events", (row) => formatNumber(row.events), true),
    number("Oldest", (row) => formatDuration(row.oldest_ms), true),
  ];
  const target = text("Target", (row) => kindAndName(row.target) ?? UNKNOWN);
  const list = (title, columns, rows) =>
    html`<${List} title=${title} columns=${columns} rows=${rows} empty="No open watches" />`;
  return [
    list("Watches by client", [CLIENT, ...rest], report.clients),
    report.targets.length > 0 &&
      list("Watches by target", [CLIENT, target, ...rest], report.targets),
  ];
}
