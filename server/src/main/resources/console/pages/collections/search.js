import { useEffect, useRef } from "preact/hooks";
import {
  Button,
  Card,
  Checkbox,
  Empty,
  ErrorBanner,
  Field,
  Form,
  Loading,
  Segmented,
} from "../../components/index.js";
import { formatDuration, plural } from "../../lib/format.js";
import { html } from "../../lib/html.js";
import { navigate } from "../../lib/router.js";
import { CopyButton } from "../data/content.js";
import { useDraft, useRead } from "../data/reads.js";
import { exampleFilter, MetadataSummary, Plan, SimilarLink } from "./document.js";
import { fieldsOf, modesOf, runSearch, searchOf, sourcesOf } from "./query.js";

const SCORES = {
  cosine: "cosine similarity",
  dot: "inner product",
  euclidean: "negative Euclidean distance",
  text: "BM25",
  hybrid: "reciprocal rank fusion",
};

const METHODS = {
  exact_scan: "Exact scan",
  graph: "Graph search",
  quantized_graph: "Quantized graph search",
};

/** The search form and its results. The URL holds the search, so it can be shared. */
export function Search({ collection, params, linkTo }) {
  const fields = fieldsOf(collection, params);
  const [draft, setter] = useDraft(fields);
  const search = searchOf(fields);
  const { data, error, loading, reload } = useRead(
    (read) => search && runSearch(read, collection, search),
    [JSON.stringify(search)],
  );
  const layout = useRef();
  useEffect(() => {
    if (loading || !(data || error) || !layout.current) return;
    // On a narrow screen the results are below the form, where they would go unnoticed.
    const [form, results] = layout.current.children;
    if (results.offsetTop > form.offsetTop) results.scrollIntoView({ block: "nearest" });
  }, [loading]);
  if (!fields.mode) {
    return html`
      <${Card}>
        <${Empty} icon="search" title="This collection cannot be searched">
          It has neither vectors nor text fields. You can still filter its documents.
        <//>
      <//>
    `;
  }

  function submit() {
    const next = searchOf(draft);
    if (JSON.stringify(next) === JSON.stringify(search)) reload();
    else navigate("/collections", { name: collection.name, view: "search", ...next });
  }
  let results = html`
    <${Empty} icon="search" title="Try a search">
      A vector search finds the nearest vectors, a text search finds matching words, and a hybrid
      search merges both rankings.
    <//>
  `;
  if (error) results = html`<${ErrorBanner} title="The search failed" error=${error} />`;
  else if (data)
    results = html`<${Hits}
      collection=${collection}
      hits=${data.hits}
      offset=${data.offset}
      linkTo=${linkTo}
    />`;
  else if (search) results = html`<${Loading} label="Searching…" />`;
  return html`
    <div class="data-search" ref=${layout}>
      <${Card} title="Query">
        <${Form} class="stack" onSubmit=${submit}>
          <${SearchFields} collection=${collection} draft=${draft} setter=${setter} />
          <${Button}
            type="submit"
            variant="primary"
            icon="search"
            busy=${Boolean(search) && loading}
          >
            Run search
          <//>
        <//>
      <//>
      <${Card}
        flush
        class="data-list"
        title="Results"
        description=${html`<span role="status">${data && summarize(collection, data)}</span>`}
        actions=${data && html`<${CopyButton} label="Copy request" text=${() => JSON.stringify(data.body)} />`}
      >
        ${data && !error && html`<${Explanation} ...${data.explanation} />`}
        ${data?.explanation.filter && !error && html`<${Plan} ...${data.explanation.filter} />`}
        ${results}
      <//>
    </div>
  `;
}

function summarize(collection, { hits, exact, header, search, elapsedMs }) {
  const score = SCORES[search.mode === "vector" ? collection.metric : search.mode];
  const count = plural(hits.length, exact ? "hit" : "approximate hit");
  return `${count} from ${header.node} in ${formatDuration(elapsedMs)}, scored by ${score}`;
}

function Explanation({ method, reason, candidates, vectors_compared: compared }) {
  if (method === "text") return null;
  const facts = [
    METHODS[method] ?? method,
    candidates > 0 && plural(candidates, "candidate"),
    `${plural(compared, "vector")} compared`,
  ];
  return html`<p class="data-explanation muted">${facts.filter(Boolean).join(", ")}. ${reason}</p>`;
}

function SearchFields({ collection, draft, setter }) {
  const { mode, source } = draft;
  const field = (name, label, attributes) => html`
    <${Field}
      key=${name}
      label=${label}
      value=${draft[name]}
      onInput=${setter(name)}
      ...${attributes}
    />
  `;
  const checkbox = (name, label) => html`
    <${Checkbox} checked=${draft[name] !== ""} onChange=${(on) => setter(name)(on ? "true" : "")}>
      ${label}
    <//>
  `;
  const inputs = {
    query: ["Text to embed", { hint: `Embedded by ${collection.embedder?.model || "the node"}.` }],
    similar: ["Document ID", { mono: true }],
    vector: [
      "Query vector",
      { mono: true, multiline: true, rows: 3, hint: `${plural(collection.dimension, "number")}.` },
    ],
  };
  const [sourceLabel, sourceAttributes] = inputs[source];
  const textHint = `Searches ${collection.text_fields.join(", ")}. Put phrases in double quotes.`;
  const number = { type: "number", required: true };
  const candidates = {
    type: "number",
    min: 1,
    max: 10_000,
    placeholder: String(collection.candidates || "Automatic"),
  };
  return html`
    <${Segmented}
      label="Kind of search"
      options=${modesOf(collection)}
      value=${mode}
      onChange=${setter("mode")}
    />
    ${mode !== "vector" && field("text", "Search terms", { required: true, hint: textHint })}
    ${mode !== "text" && field("source", "Vector source", { options: sourcesOf(collection) })}
    ${mode !== "text" && field(source, sourceLabel, { required: true, ...sourceAttributes })}
    ${field("filter", "Filter", { mono: true, placeholder: exampleFilter(collection) })}
    <div class="data-pair">
      ${field("limit", "Maximum hits", { ...number, min: 1, max: 100 })}
      ${field("offset", "Offset", { type: "number", min: 0, max: 999, placeholder: "0" })}
      ${field("min_score", "Minimum score", { type: "number", step: "any", placeholder: "None" })}
      ${mode !== "text" && field("candidates", "Candidates", candidates)}
      ${mode === "hybrid" && field("weight", "Text weight", { ...number, min: 0.01, step: "any" })}
    </div>
    <div class="data-value">
      ${mode !== "vector" && checkbox("all_terms", "Require all terms")}
      ${mode !== "text" && checkbox("exact", "Compare all vectors (exact)")}
    </div>
  `;
}

function Hits({ collection, hits, offset, linkTo }) {
  if (hits.length === 0) {
    return html`<${Empty} icon="search" title="No hits"
      >Try other terms, a wider filter, or a lower offset or minimum score.<//
    >`;
  }
  // Scores can be negative, in which case the bars start at the lowest score instead of at zero.
  const floor = Math.min(0, hits.at(-1).score);
  const share = (score) => (hits[0].score > floor ? (score - floor) / (hits[0].score - floor) : 1);
  const fragment = ({ text, match }) => (match ? html`<mark>${text}</mark>` : text);
  const highlight = ({ field, fragments }) => html`
    <p><span class="data-label">${field}</span> ${fragments.map(fragment)}</p>
  `;
  const item = (hit, index) => html`
    <li key=${hit.id}>
      <div class="row">
        <span class="data-rank muted">${offset + index + 1}</span>
        <span class="grow"><a class="link data-name" href=${linkTo(hit.id)}>${hit.id}</a></span>
        <span class="data-score-bar"
          ><span style=${{ width: `${100 * share(hit.score)}%` }}
        /></span>
        <span class="data-score"
          ><span class="visually-hidden">Score </span>${hit.score.toFixed(4)}</span
        >
        <${SimilarLink} collection=${collection} document=${hit} />
      </div>
      <div class="data-hit-body">
        ${hit.highlights.map(highlight)}
        <${MetadataSummary} metadata=${hit.metadata} omit=${hit.highlights.map((it) => it.field)} />
      </div>
    </li>
  `;
  return html`<ol class="data-hits" aria-label="Hits">
    ${hits.map(item)}
  </ol>`;
}
