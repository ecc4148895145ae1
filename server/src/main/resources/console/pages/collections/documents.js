import { useState } from "preact/hooks";
import {
  Button,
  Card,
  Empty,
  ErrorBanner,
  Field,
  Form,
  Loading,
  Table,
} from "../../components/index.js";
import { plural } from "../../lib/format.js";
import { html } from "../../lib/html.js";
import { navigate } from "../../lib/router.js";
import { Pager, useDraft, usePages, useRead } from "../data/reads.js";
import {
  collectionPath,
  exampleFilter,
  MetadataSummary,
  parseFilter,
  Plan,
  SimilarLink,
} from "./document.js";

const PAGE_SIZE = 25;
const ORDERS = [
  { value: "", label: "Ascending" },
  { value: "descending", label: "Descending" },
];

/** Lists the documents that match a filter. `linkTo(id)` returns the link that opens one. */
export function Documents({ collection, params, linkTo }) {
  const { name } = collection;
  const [filter, sort, order] = ["filter", "sort", "order"].map((field) => params.get(field) ?? "");
  const values = { filter, sort, order };
  const [draft, setter] = useDraft(values);
  const [id, setId] = useState("");
  const { data, error, loading, reload, pager } = usePages((read, page) => {
    const ordering = { order_by: sort.trim(), descending: order === "descending" };
    const body = {
      filter: parseFilter(filter),
      ...ordering,
      limit: PAGE_SIZE,
      page,
      explain: true,
    };
    return read(`${collectionPath(name)}/query`, { body });
  }, JSON.stringify(values));

  function apply() {
    if (JSON.stringify(draft) === JSON.stringify(values)) return reload();
    const given = Object.entries(draft).filter(([, value]) => value !== "");
    navigate("/collections", { name, ...Object.fromEntries(given) });
  }
  const bind = (field) => ({ value: draft[field], onInput: setter(field) });
  const columns = [
    {
      header: "ID",
      class: "data-id",
      cell: (row) => html`<a class="link data-name" href=${linkTo(row.id)}>${row.id}</a>`,
    },
    {
      header: "Metadata",
      class: "data-main-column",
      cell: (row) => html`<${MetadataSummary} metadata=${row.metadata} />`,
    },
    collection.dimension > 0 && {
      header: "Actions",
      hideHeader: true,
      optional: true,
      cell: (row) => html`<${SimilarLink} collection=${collection} document=${row} />`,
    },
  ];
  const empty = html`
    <${Empty} icon="collection" title=${pager.page > 1 ? "No more documents" : "No documents"}>
      ${pager.page === 1 && (filter ? "No document matches the filter." : "The collection is empty.")}
    <//>
  `;
  return html`
    <div class="toolbar data-forms">
      <${Form} class="toolbar data-filter" onSubmit=${apply}>
        <${Field}
          class="grow"
          label="Filter"
          mono
          placeholder=${exampleFilter(collection)}
          ...${bind("filter")}
        />
        <${Field} class="data-short" label="Sort by" mono placeholder="ID" ...${bind("sort")} />
        <${Field} label="Order" options=${ORDERS} ...${bind("order")} />
        <${Button} type="submit" icon="search">Apply<//>
      <//>
      <${Form} class="toolbar" onSubmit=${() => location.assign(linkTo(id))}>
        <${Field}
          class="data-short"
          label="Document ID"
          mono
          required
          value=${id}
          onInput=${setId}
        />
        <${Button} type="submit">Open<//>
      <//>
    </div>
    <${Card}
      flush
      class="data-list"
      title=${filter ? "Matching documents" : "All documents"}
      description=${data ? html`<${Count} name=${name} filter=${filter} page=${data} />` : "\xa0"}
      actions=${html`
        <${Pager} ...${pager} />
        <${Button}
          small
          icon="refresh"
          label="Refresh documents"
          busy=${loading}
          onClick=${reload}
        />
      `}
    >
      <${ErrorBanner} title="Cannot list the documents" error=${error} />
      ${!data && !error && html`<${Loading} />`}
      ${data && !error && (filter || sort) && html`<${Plan} ...${data.explanation} />`}
      ${
        data &&
        html`
          <${Table}
            key=${pager.page}
            label="Documents"
            columns=${columns}
            rows=${data.documents}
            rowKey=${(row) => row.id}
            empty=${empty}
          />
        `
      }
    <//>
  `;
}

/** Counts separately from the pages, because a count with a filter may scan the collection. */
function Count({ name, filter, page }) {
  const complete = page.tokens.length === 0 && !page.next_page;
  const { data } = useRead(
    (read) =>
      complete
        ? undefined
        : read(`${collectionPath(name)}/count`, { body: { filter: parseFilter(filter) } }),
    [filter, complete],
  );
  const count = complete ? page.documents.length : data?.count;
  const total = count === undefined ? "Read" : `${plural(count, "document")}, read`;
  return `${total} from ${page.header.node}`;
}
