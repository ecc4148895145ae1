// Reads and displays single documents.

import { Dialog, Empty, ErrorBanner, Facts, Loading } from "../../components/index.js";
import { parseJson } from "../../lib/api.js";
import { formatNumber, plural } from "../../lib/format.js";
import { html } from "../../lib/html.js";
import { href } from "../../lib/router.js";
import { Code, CopyButton, isJson, Json } from "../data/content.js";
import { useRead } from "../data/reads.js";

const SUMMARY_FIELDS = 6;
const SUMMARY_CHARACTERS = 90;

/** Returns the API path of a collection. */
export function collectionPath(name) {
  // The browser would resolve these as path segments, and so request another endpoint.
  if (name === "." || name === "..") throw new Error(`collection "${name}" does not exist`);
  return `/v1/collections/${encodeURIComponent(name)}`;
}

/** Returns a document with its vector, or null. The ID is in the body, so it may contain "..". */
export async function readDocument(read, collection, id) {
  const body = { ids: [id], vectors: true };
  return (await read(`${collectionPath(collection.name)}/get`, { body })).documents[0] ?? null;
}

/** Parses the text of a filter. Returns undefined if it is blank, and throws if it is invalid. */
export function parseFilter(text) {
  if (text.trim() === "") return undefined;
  if (!isJson(text) || !text.trim().startsWith("{")) {
    throw new Error('the filter must be a JSON object, such as {"year": {"$gte": 2020}}');
  }
  return parseJson(text);
}

/** Returns an example of a filter on a collection. */
export function exampleFilter(collection) {
  return `{${JSON.stringify(collection.indexes[0] ?? "field")}: "value"}`;
}

/** A link to the search for a document's nearest neighbors. Shows nothing without a vector. */
export function SimilarLink({ collection, document }) {
  if (!document.vector && !document.vector_omitted) return null;
  const search = { view: "search", mode: "vector", source: "similar", similar: document.id };
  return html`
    <a
      class="button small"
      href=${href("/collections", { name: collection.name, ...search })}
      aria-label="Find similar to ${document.id}"
    >
      Find similar
    </a>
  `;
}

/** Summarizes the first fields of a document's metadata, except for those in `omit`. */
export function MetadataSummary({ metadata = {}, omit = [] }) {
  const fields = Object.entries(metadata).filter(([name]) => !omit.includes(name));
  if (fields.length === 0) return null;
  const field = ([name, value]) => {
    const text = typeof value === "string" ? value : JSON.stringify(value);
    const shown = text.length > SUMMARY_CHARACTERS ? `${text.slice(0, SUMMARY_CHARACTERS)}…` : text;
    return html`<span><span class="data-label">${name}</span> ${shown}</span>`;
  };
  const hidden = fields.length - SUMMARY_FIELDS;
  return html`
    <div class="data-metadata">
      ${fields.slice(0, SUMMARY_FIELDS).map(field)}
      ${hidden > 0 && html`<span class="muted">and ${plural(hidden, "more field")}</span>`}
    </div>
  `;
}

/** A dialog that shows a whole document. */
export function DocumentDialog({ collection, id, onClose }) {
  const { data, error, reload } = useRead((read) => readDocument(read, collection, id), [id]);
  return html`
    <${Dialog} wide title=${id} onClose=${onClose}>
      <${ErrorBanner} title="Cannot read the document" error=${error} onRetry=${reload} />
      ${data === undefined && !error && html`<${Loading} />`}
      ${data === null && html`<${Empty} icon="search" title="This document does not exist" />`}
      ${data && html`<${DocumentContent} collection=${collection} document=${data} />`}
    <//>
  `;
}

function DocumentContent({ collection, document }) {
  const metadata = JSON.stringify(document.metadata ?? {});
  const vector = document.vector && `[${document.vector.join(", ")}]`;
  return html`
    <div class="data-value">
      <div class="row">
        <h3 class="grow">Metadata</h3>
        <${CopyButton} label="Copy metadata" text=${() => metadata} />
      </div>
      <${Json} label="Metadata" text=${metadata} />
    </div>
    ${
      vector &&
      html`
        <div class="data-value data-vector">
          <div class="row">
            <h3 class="grow">Vector</h3>
            <${SimilarLink} collection=${collection} document=${document} />
            <${CopyButton} label="Copy vector" text=${() => vector} />
          </div>
          <${Code} label="Vector">${vector}<//>
        </div>
      `
    }
    <${Facts}
      items=${[
        ["Version", formatNumber(document.version)],
        ["Modified", `Revision ${document.revision}`],
        ["Created", `Revision ${document.create_revision}`],
      ]}
    />
  `;
}

/** Shows how a node found the documents that match a filter. */
export function Plan({ plan, documents_examined: documents, index_entries_examined: entries }) {
  const examined = [plural(documents, "document"), plural(entries, "index entry", "index entries")];
  return html`<p class="data-explanation muted">
    Plan: ${plan}. Examined ${examined.join(" and ")}.
  </p>`;
}
