import { useState } from "preact/hooks";
import { Badge, Button, Card, Empty, Loading, Table } from "../../components/index.js";
import { formatBytes, formatNumber, plural, UNKNOWN } from "../../lib/format.js";
import { html } from "../../lib/html.js";
import { fromEscaped, nameOf, writeField } from "../data/bytes.js";
import { Pager, ReadError, usePages } from "../data/reads.js";
import { Countdown } from "./countdown.js";
import { Totals } from "./totals.js";

const PAGE_SIZE = 50;
const MAX_NAME_CHARACTERS = 200;

/** Returns the table column that links to a key, for rows that have a `name`. */
export function keyColumn(selected, linkTo) {
  const cell = ({ name }) => html`
    <a class="link data-name" href=${linkTo(name)} aria-current=${name === selected || undefined}>
      ${name.length > MAX_NAME_CHARACTERS ? `${name.slice(0, MAX_NAME_CHARACTERS)}…` : name}
    </a>
  `;
  return { header: "Key", class: "data-main-column", cell };
}

/** Lists the keys with a prefix, without their values. Loads again when `generation` changes. */
export function KeyList({ prefix, selected, linkTo, generation }) {
  const [refreshes, setRefreshes] = useState(0);
  const reload = () => setRefreshes((count) => count + 1);
  const range = writeField("prefix", fromEscaped(prefix));
  const { data, error, loading, pager } = usePages(
    (read, page) =>
      read("/v1/keys", { query: { ...range, page, limit: PAGE_SIZE, keys_only: true } }),
    prefix,
    [generation, refreshes],
  );
  const columns = [
    keyColumn(selected, linkTo),
    { header: "Value size", numeric: true, cell: (row) => formatBytes(row.value_bytes) },
    { header: "Expires", numeric: true, cell: expiry },
    { header: "Version", numeric: true, optional: true, cell: (row) => formatNumber(row.version) },
    !selected && { header: "Revision", numeric: true, optional: true, cell: (row) => row.revision },
  ];
  const empty = html`
    <${Empty} icon="key" title=${pager.page > 1 ? "No more keys" : "No keys"}>
      ${pager.page === 1 && (prefix ? "No key starts with this prefix." : "The store is empty.")}
    <//>
  `;
  return html`
    <${Card}
      flush
      class="data-list"
      title=${prefix ? "Matching keys" : "All keys"}
      description=${data ? summarize(data, pager) : "\xa0"}
      actions=${html`
        <${Pager} ...${pager} />
        <${Button} small icon="refresh" label="Refresh keys" busy=${loading} onClick=${reload} />
      `}
    >
      <${Totals} prefix=${prefix} dependencies=${[generation, refreshes]} />
      <${ReadError} title="Cannot list the keys" error=${error} onRetry=${reload} />
      ${!data && !error && html`<${Loading} />`}
      ${
        data &&
        html`
          <${Table}
            key=${pager.page}
            label="Keys"
            columns=${columns}
            rows=${data.items.map((item) => ({ ...item, name: nameOf(item) }))}
            rowKey=${(row) => row.name}
            rowClass=${(row) => (row.name === selected ? "selected" : undefined)}
            empty=${empty}
          />
        `
      }
    <//>
  `;
}

function summarize({ items, header }, pager) {
  const scope = pager.onPrevious || pager.onNext ? " on this page" : "";
  return `${plural(items.length, "key")}${scope}, read from ${header.node}`;
}

function expiry(record) {
  if (record.lease_id) return html`<${Badge}>Lease<//>`;
  if (record.ttl_ms === undefined) return html`<span class="muted">${UNKNOWN}</span>`;
  return html`<${Countdown} key=${record.revision} lead="in" ttlMs=${record.ttl_ms} />`;
}
