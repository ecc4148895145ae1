import { Badge, Card, Facts } from "../../components/index.js";
import { formatDuration, formatNumber, plural } from "../../lib/format.js";
import { html } from "../../lib/html.js";

const NONE = html`<span class="muted">None</span>`;

/** Describes the vectors of a collection, such as "384 dimensions, cosine". */
export function describeVectors({ dimension, metric }) {
  return dimension > 0 ? `${plural(dimension, "dimension")}, ${metric}` : NONE;
}

/** Lists metadata fields, and marks those whose index is still `building`. */
export function FieldNames({ names, building = [] }) {
  if (names.length === 0) return NONE;
  const field = (name) => html`
    <code class="data-field">${name}</code>
    ${building.includes(name) && html`<${Badge} tone="warning" icon="clock">Building<//>`}
  `;
  return html`<span class="row">${names.map(field)}</span>`;
}

/** Shows the definition of a collection and the state of its indexes. */
export function Definition({ collection }) {
  const { candidates, quantization, embedder, header, recall } = collection;
  const hasVectors = collection.dimension > 0;
  const progress = ({ kind, documents, remaining_ms: remainingMs }) => [
    kind === "vectors" ? "Vector index" : "Full-text index",
    `${plural(documents, "document")} indexed on ${header.node}` +
      (remainingMs > 0 ? `, about ${formatDuration(remainingMs)} left` : ""),
  ];
  const indexes = html`
    <${FieldNames} names=${collection.indexes} building=${collection.building_indexes} />
  `;
  return html`
    <div class="grid">
      <${Card} title="Documents and vectors">
        <${Facts}
          items=${[
            ["Documents", formatNumber(collection.documents)],
            ["Vectors", describeVectors(collection)],
            hasVectors && ["Candidates", candidates ? formatNumber(candidates) : "Automatic"],
            hasVectors && ["Quantization", quantization === "off" ? "Off" : "Automatic"],
            ["Embedder", embedder ? html`<code>${embedder.url}</code>` : NONE],
            embedder?.model && ["Model", html`<code>${embedder.model}</code>`],
            embedder && [
              "Embedded field",
              html`<${FieldNames} names=${[embedder.field || "text"]} />`,
            ],
          ]}
        />
      <//>
      <${Card} title="Indexes">
        <${Facts}
          items=${[
            ["Filter indexes", indexes],
            ["Text fields", html`<${FieldNames} names=${collection.text_fields} />`],
            collection.text_fields.length > 0 && ["Language", collection.language ?? "Neutral"],
            ...collection.indexing.map(progress),
            recall && [
              "Measured recall",
              `${recall.value.toFixed(3)} in ${plural(recall.samples, "sample")} on ${header.node}`,
            ],
          ]}
        />
      <//>
    </div>
  `;
}
