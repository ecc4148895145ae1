// The writes that nodes had stored, but that the cluster discarded in a failover or a restore.

import { useState } from "preact/hooks";
import {
  Badge,
  Banner,
  Button,
  Card,
  Dialog,
  Empty,
  ErrorBanner,
  Facts,
  Loading,
  Table,
} from "../../components/index.js";
import { get } from "../../lib/api.js";
import { formatDateTime, formatNumber, plural, sentence } from "../../lib/format.js";
import { useRequest } from "../../lib/hooks.js";
import { html } from "../../lib/html.js";
import { useSession } from "../../lib/session.js";

const TITLE = "Rolled-back writes";
const PREVIEW_LENGTH = 200;

const pathOf = (node) => `/v1/nodes/${encodeURIComponent(node)}/rollbacks`;

/** Returns `{ rollbacks, checked, unchecked }`. One failed node does not hide the others. */
async function loadRollbacks(status, signal) {
  const result = { rollbacks: [], checked: [], unchecked: [] };
  async function ask({ id, reachable }) {
    try {
      if (!reachable) throw new Error("the node is unreachable");
      const { rollbacks } = await get(pathOf(id), {}, { signal });
      result.rollbacks.push(...rollbacks.map((rollback) => ({ ...rollback, node: id })));
      result.checked.push(id);
    } catch (error) {
      result.unchecked.push(`${id} was not checked. ${sentence(error.message)}`);
    }
  }
  await Promise.all(status.nodes.filter((node) => node.role !== "witness").map(ask));
  result.rollbacks.sort((a, b) => b.written_ms - a.written_ms);
  return result;
}

function formatWrites({ incomplete, operations }) {
  if (!incomplete) return formatNumber(operations);
  return operations === 0 ? "Unknown" : `At least ${formatNumber(operations)}`;
}

/** Lists the rollbacks of all members. The requests are audited, so they are never polled. */
export function Rollbacks({ status }) {
  if (useSession().can("admin")) return html`<${RollbackList} status=${status} />`;
  return html`
    <${Card} title=${TITLE}>
      <p class="muted">Viewing rolled-back writes requires the admin permission on the cluster.</p>
    <//>
  `;
}

function RollbackList({ status }) {
  // Load again when a node returns, because it may have saved writes while it was unreachable.
  const reachable = status.nodes.filter((node) => node.reachable).map((node) => node.id);
  const { data, loading, reload } = useRequest(
    (signal) => loadRollbacks(status, signal),
    [reachable.toSorted().join()],
  );
  const [opened, open] = useState();
  const columns = [
    { header: "Node", cell: (it) => it.node },
    { header: "Saved", cell: (it) => formatDateTime(it.written_ms), optional: true },
    { header: "Writes", cell: formatWrites, numeric: true },
    { header: "Keys", cell: (it) => formatNumber(it.keys), numeric: true, optional: true },
    {
      header: "Documents",
      cell: (it) => formatNumber(it.documents),
      numeric: true,
      optional: true,
    },
    {
      header: "State",
      cell: (it) =>
        it.replayed
          ? html`<${Badge} tone="ok" icon="check">Replayed<//>`
          : html`<${Badge} tone="warning" icon="undo">Not replayed<//>`,
    },
    {
      header: "Action",
      hideHeader: true,
      numeric: true,
      cell: (it) => html`<${Button} small onClick=${() => open(it)}>Inspect<//>`,
    },
  ];
  const empty =
    data?.checked.length > 0 &&
    html`<p class="rollback-note">
      No rolled-back writes on ${data.checked.toSorted().join(", ")}.
    </p>`;
  return html`
    <${Card}
      flush
      title=${TITLE}
      description="Writes that a failover or a restore discarded. A node saves them when it rejoins."
      actions=${html`<${Button} small icon="refresh" busy=${loading} onClick=${reload}>Refresh<//>`}
    >
      ${!data && html`<${Loading} />`}
      ${
        data?.rollbacks.length > 0
          ? html`<${Table} label="Rollbacks" columns=${columns} rows=${data.rollbacks} />`
          : empty
      }
      ${data?.unchecked.toSorted().map((text) => html`<p class="rollback-note muted">${text}</p>`)}
    <//>
    ${opened && html`<${RollbackDialog} rollback=${opened} onClose=${() => open()} />`}
  `;
}

function Value({ item }) {
  if (item.deleted) return html`<${Badge} icon="trash">Deleted<//>`;
  const text = item.document ? JSON.stringify(item.document) : (item.value ?? item.value_base64);
  if (!text) return html`<span class="muted">Empty</span>`;
  const encoding = item.value === undefined && !item.document && html`<${Badge}>Base64<//>`;
  if (text.length <= PREVIEW_LENGTH) return html`<code>${text}</code> ${encoding}`;
  return html`
    <details>
      <summary><code>${text.slice(0, PREVIEW_LENGTH)}…</code> ${encoding}</summary>
      <pre>${text}</pre>
    </details>
  `;
}

const VALUE_COLUMNS = [
  {
    header: "Key or document",
    cell: (item) => html`
      <code>${item.collection && `${item.collection}/`}${item.key ?? item.key_base64}</code>${" "}
      ${item.key === undefined && html`<${Badge}>Base64<//>`}
      ${item.collection && html`<${Badge}>Document<//>`}
      ${item.lease_id && html`<${Badge}>Leased<//>`}
      ${item.uncommitted && html`<${Badge}>Never committed<//>`}
    `,
  },
  { header: "Last rolled-back value", cell: (item) => html`<${Value} item=${item} />` },
];

function shellQuote(word) {
  return /^[\w.:@-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

function RollbackDialog({ rollback, onClose }) {
  // The tokens of the pages after the first one, up to the page that is shown.
  const [pages, setPages] = useState([]);
  const path = `${pathOf(rollback.node)}/${encodeURIComponent(rollback.name)}`;
  const { data, error, loading, reload } = useRequest(
    (signal) => get(path, { page: pages.at(-1) }, { signal }),
    [pages],
  );
  const name = shellQuote(rollback.name);
  const facts = [
    ["Saved", formatDateTime(rollback.written_ms)],
    ["Writes", `${formatWrites(rollback)}, in epoch ${rollback.epoch}`],
    ["Cluster continued", `In epoch ${rollback.new_epoch}, from index ${rollback.index}`],
    rollback.collections > 0 && ["Created or dropped", plural(rollback.collections, "collection")],
    rollback.operations > 0 && ["All operations", html`<code>${rollback.file}</code>`],
  ];
  const footer = html`
    ${
      (pages.length > 0 || data?.next_page) &&
      html`
        <${Button}
          disabled=${pages.length === 0}
          onClick=${() => loading || setPages(pages.slice(0, -1))}
        >
          Previous
        <//>
        <${Button}
          disabled=${!data?.next_page}
          onClick=${() => loading || setPages([...pages, data.next_page])}
        >
          Next
        <//>
      `
    }
    <${Button} onClick=${onClose}>Close<//>
  `;
  return html`
    <${Dialog}
      wide
      title="Rolled-back writes on ${rollback.node}"
      footer=${footer}
      onClose=${onClose}
    >
      ${
        rollback.incomplete &&
        html`<${Banner} tone="warning">
          Writes are missing, because the node had already discarded them or had no disk space.
        <//>`
      }
      <${Facts} items=${facts} />
      <div class="rollback-replay">
        <p>
          ${rollback.replayed && "These writes have been replayed. "}The first command below
          compares the rolled-back values with the current data. The second writes them back, and
          skips records that have changed since.
        </p>
        <pre>${`quorate rollback show ${name}\nquorate rollback replay ${name}`}</pre>
      </div>
      <${ErrorBanner} error=${error} onRetry=${reload} />
      ${loading && !data && html`<${Loading} />`}
      ${
        data &&
        html`
          <div class="card rollback-values">
            <${Table}
              label="Rolled-back values"
              columns=${VALUE_COLUMNS}
              rows=${data.items}
              empty=${html`<${Empty} title="The node saved no values for these writes" />`}
            />
          </div>
        `
      }
    <//>
  `;
}
