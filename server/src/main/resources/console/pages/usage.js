// The Usage page. Its URL holds the `prefix` whose keys are measured.

import { useState } from "preact/hooks";
import {
  Button,
  Card,
  Empty,
  ErrorBanner,
  Field,
  Form,
  Loading,
  PageHeader,
  Table,
} from "../components/index.js";
import { get } from "../lib/api.js";
import { formatBytes, formatNumber, plural } from "../lib/format.js";
import { useRequest } from "../lib/hooks.js";
import { html, loadStylesheet } from "../lib/html.js";
import { href, navigate } from "../lib/router.js";
import { can, useSession } from "../lib/session.js";
import { fromEscaped, readField, toName, writeField } from "./data/bytes.js";
import { LocalCopyBanner, ReadError, useDraft, useRead } from "./data/reads.js";
import { shareColumn } from "./data/share.js";
import { grantedPrefixes } from "./keys/access.js";

await loadStylesheet("pages/data/data.css");

const PARTS = [
  ["state", "State", "Keys and documents, and old values until they are compacted"],
  ["change_log", "Change log", "Recent changes with their values, for watches"],
  ["raft_log", "Raft log", "Recent writes, for recovery and replication"],
  ["index", "Indexes", "Vector and full-text indexes"],
  ["snapshot", "Snapshots", "Full syncs, backups and restores in progress"],
  ["ballast", "Ballast", "Released when the disk is full"],
  ["other", "Other", "The audit log, rolled-back writes, libraries and all other files"],
];

export default function UsagePage({ params }) {
  useSession();
  const prefix = params.get("prefix") ?? grantedPrefixes("read")[0];
  const [generation, setGeneration] = useState(0);
  return html`
    <${PageHeader} title="Usage" description="See what takes up space.">
      <${Button} icon="refresh" onClick=${() => setGeneration(generation + 1)}>Measure again<//>
    <//>
    <${LocalCopyBanner} />
    <div class="stack" key=${generation}>
      ${can("read") && html`<${Disk} />`}
      ${prefix !== undefined && html`<${Prefixes} key=${prefix} prefix=${prefix} />`}
      <${Collections} />
    </div>
  `;
}

function Disk() {
  const { data, error, reload } = useRequest(
    (signal) => get("/v1/nodes/_local/disk", {}, { signal }),
    [],
  );
  const rows =
    data && PARTS.map(([id, name, text]) => ({ name, text, bytes: data[`${id}_bytes`] }));
  const columns = [
    { header: "Part", cell: (row) => row.name.replace(" ", "\xa0") },
    {
      header: "Contents",
      class: "muted data-main-column",
      optional: true,
      cell: (row) => row.text,
    },
    ...sizeColumns(data?.total_bytes),
  ];
  const free =
    data && `${formatBytes(data.available_bytes)} of ${formatBytes(data.capacity_bytes)}`;
  const description =
    data && `${formatBytes(data.total_bytes)} on ${data.node}, whose disk has ${free} free`;
  return html`
    <${Card} flush title="Data directory" description=${description}>
      <${ErrorBanner} title="Cannot measure the directory" error=${error} onRetry=${reload} />
      ${rows ? html`<${Table} label="Parts" columns=${columns} rows=${rows} />` : !error && html`<${Loading} />`}
    <//>
  `;
}

function Prefixes({ prefix }) {
  const [draft, setter] = useDraft({ prefix });
  const [counted, setCounted] = useState(0);
  const request = writeField("prefix", fromEscaped(prefix));
  const result = useRead((read) => measure(read, request, setCounted), []);
  const { data, loading } = result;
  const link = (row) => {
    const name = toName(readField(row, "prefix"));
    const target = href(row.count > 1 ? "/usage" : "/keys", { prefix: name });
    return html`<a class="link data-name" href=${target}>${name}</a>`;
  };
  const columns = [
    { header: "Prefix", class: "data-main-column", cell: link },
    { header: "Keys", numeric: true, cell: (row) => formatNumber(row.count) },
    ...sizeColumns(data?.bytes),
  ];
  const total =
    data &&
    `${plural(data.count, "key")}, ${formatBytes(data.bytes)} before compression. A prefix includes the longer ones.`;
  return html`
    <${Form} class="toolbar" onSubmit=${() => navigate("/usage", draft)}>
      <${Field}
        class="grow"
        label="Prefix"
        mono
        placeholder="All keys"
        value=${draft.prefix}
        onInput=${setter("prefix")}
      />
      <${Button} type="submit" icon="search">Apply<//>
    <//>
    <${Card}
      flush
      title="Largest prefixes"
      description=${loading ? `Measured ${plural(counted, "key")} so far` : total}
      actions=${html`<a href=${href("/keys", { prefix })}>Browse keys</a>`}
    >
      <${Sizes} label="Prefixes" columns=${columns} rows=${data?.prefixes} result=${result} />
    <//>
  `;
}

function Collections() {
  const result = useRead(async (read) => {
    const sizes = [];
    let list;
    do {
      list = await read("/v1/collections", { query: { page: list?.next_page } });
      for (const { name } of list.collections) {
        if (!can("read", { collection: name })) continue;
        sizes.push({ name, ...(await measure(read, { collection: name, limit: 1 })) });
      }
    } while (list.next_page);
    return sizes.sort((a, b) => b.bytes - a.bytes);
  }, []);
  const columns = [
    {
      header: "Collection",
      class: "data-main-column",
      cell: (row) => html`<span class="data-name">${row.name}</span>`,
    },
    { header: "Documents", numeric: true, cell: (row) => formatNumber(row.count) },
    ...sizeColumns(result.data?.reduce((sum, row) => sum + row.bytes, 0)),
  ];
  return html`
    <${Card} flush title="Documents" description="IDs, metadata and vectors, without indexes">
      <${Sizes} label="Collections" columns=${columns} rows=${result.data} result=${result} />
    <//>
  `;
}

function Sizes({ result: { error, reload }, ...table }) {
  const what = table.label.toLowerCase();
  const empty = html`<${Empty} icon="search" title="No ${what}" />`;
  return html`
    <${ReadError} title="Cannot measure the ${what}" error=${error} onRetry=${reload} />
    ${table.rows ? html`<${Table} ...${table} empty=${empty} />` : !error && html`<${Loading} />`}
  `;
}

function sizeColumns(totalBytes) {
  return [
    { header: "Size", numeric: true, cell: (row) => formatBytes(row.bytes) },
    shareColumn((row) => row.bytes, totalBytes),
  ];
}

/** Reads all pages, and returns the last one, which includes the others. */
async function measure(read, request, onCount) {
  let usage;
  do {
    usage = await read("/v1/usage", { body: { ...request, page: usage?.next_page } });
    onCount?.(usage.count);
  } while (usage.next_page);
  return usage;
}
