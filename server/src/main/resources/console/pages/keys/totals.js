import { formatBytes, plural } from "../../lib/format.js";
import { html } from "../../lib/html.js";
import { href } from "../../lib/router.js";
import { fromEscaped, readField, toName, writeField } from "../data/bytes.js";
import { useRead } from "../data/reads.js";

/**
 * Shows the count and size of the keys with a prefix, and links to the largest prefixes one level
 * below it. Reads only one page, so that browsing a large store stays cheap.
 */
export function Totals({ prefix, dependencies }) {
  const query = { ...writeField("prefix", fromEscaped(prefix)), depth: 1, limit: 8 };
  const { data } = useRead((read) => read("/v1/usage", { query }), dependencies);
  if (!data?.count) return null;
  const link = (row) => {
    const name = toName(readField(row, "prefix"));
    if (!/[/:]$/.test(name)) return null;
    return html`
      <a href=${href("/keys", { prefix: name })}>
        <span class="data-name">${name}</span> <span class="muted">${formatBytes(row.bytes)}</span>
      </a>
    `;
  };
  const total = `${plural(data.count, "key")}, ${formatBytes(data.bytes)}`;
  return html`
    <p class="data-explanation data-metadata data-totals small">
      <strong>${data.next_page ? `More than ${total}` : `${total} in total`}</strong>
      ${data.next_page ? html`<a href=${href("/usage", { prefix })}>Measure all</a>` : data.prefixes.map(link)}
    </p>
  `;
}
