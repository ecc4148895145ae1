// The Collections page. Its URL holds the collection's `name`, the `view`, the open `document`, and
// the fields of the view's form.

import { Button, Card, Empty, Loading, PageHeader, Segmented, Table } from "../components/index.js";
import { formatNumber, plural } from "../lib/format.js";
import { html, loadStylesheet } from "../lib/html.js";
import { href, navigate } from "../lib/router.js";
import { useSession } from "../lib/session.js";
import { Definition, describeVectors, FieldNames } from "./collections/definition.js";
import { collectionPath, DocumentDialog } from "./collections/document.js";
import { Documents } from "./collections/documents.js";
import { Search } from "./collections/search.js";
import { LocalCopyBanner, Pager, ReadError, usePages, useRead } from "./data/reads.js";

await loadStylesheet("pages/data/data.css");

const VIEWS = [
  { value: "documents", label: "Documents", component: Documents },
  { value: "search", label: "Search", component: Search },
  { value: "definition", label: "Definition", component: Definition },
];

export default function CollectionsPage({ params }) {
  const name = params.get("name");
  return name
    ? html`<${Collection} key=${name} name=${name} params=${params} />`
    : html`<${CollectionList} />`;
}

function CollectionList() {
  const { can } = useSession();
  const { data, error, loading, reload, pager } = usePages(
    (read, page) => read("/v1/collections", { query: { page } }),
    "collections",
  );
  const link = ({ name }) =>
    html`<a class="link data-name" href=${href("/collections", { name })}>${name}</a>`;
  const fields = (header, property) => ({
    header,
    optional: true,
    cell: (row) => html`<${FieldNames} names=${row[property]} building=${row.building_indexes} />`,
  });
  const columns = [
    { header: "Name", class: "data-id", cell: link },
    { header: "Documents", numeric: true, cell: (row) => formatNumber(row.documents) },
    { header: "Vectors", cell: describeVectors },
    fields("Text fields", "text_fields"),
    fields("Indexes", "indexes"),
    fields("Aliases", "aliases"),
  ];
  const empty = can("admin")
    ? html`
        <${Empty} icon="collection" title="No collections">
          Create one with <code>quorate collection create NAME</code>.
        <//>
      `
    : html`
        <${Empty} icon="collection" title="No collections">
          This list contains only the collections on which you have a permission.
        <//>
      `;
  return html`
    <${PageHeader}
      title="Collections"
      description="Browse documents, and try vector, text and hybrid searches."
    >
      <${Pager} ...${pager} />
      <${Button} icon="refresh" busy=${loading} onClick=${reload}>Refresh<//>
    <//>
    <${LocalCopyBanner} />
    <${ReadError} title="Cannot list the collections" error=${error} onRetry=${reload} />
    ${!data && !error && html`<${Loading} />`}
    ${
      data &&
      html`
        <${Card} flush>
          <${Table}
            label="Collections"
            columns=${columns}
            rows=${data.collections}
            empty=${empty}
          />
        <//>
      `
    }
  `;
}

function Collection({ name, params }) {
  const { can } = useSession();
  const view = VIEWS.find(({ value }) => value === params.get("view")) ?? VIEWS[0];
  const { data, error, reload } = useRead((read) => read(collectionPath(name)), [name, view]);
  const documentId = params.get("document");
  const current = Object.fromEntries([...params].filter(([field]) => /^\w+$/.test(field)));
  const linkTo = (id) => href("/collections", { ...current, document: id });
  const allowed = view.value === "definition" || can("read", { collection: data?.name ?? name });
  return html`
    <${PageHeader}
      title=${html`<a class="link" href="#/collections">Collections</a
        ><span class="muted"> / </span>${name}`}
      description=${data ? summarize(data) : "\xa0"}
    >
      <${Segmented}
        label="View"
        options=${VIEWS}
        value=${view.value}
        onChange=${(value) => navigate("/collections", { name, view: value })}
      />
    <//>
    <${LocalCopyBanner} />
    <${ReadError} title="Cannot open the collection" error=${error} onRetry=${reload} />
    ${!data && !error && html`<${Loading} />`}
    ${
      data &&
      (allowed
        ? html`<${view.component} collection=${data} params=${params} linkTo=${linkTo} />`
        : html`
            <${Card}>
              <${Empty} icon="lock" title="You cannot read these documents">
                Ask an administrator for a role with the read permission on this collection.
              <//>
            <//>
          `)
    }
    ${
      data &&
      documentId &&
      html`
        <${DocumentDialog}
          key=${documentId}
          collection=${data}
          id=${documentId}
          onClose=${() => location.replace(linkTo(null))}
        />
      `
    }
  `;
}

function summarize(collection) {
  return [
    plural(collection.documents, "document"),
    collection.dimension > 0 && describeVectors(collection),
    collection.text_fields.length > 0 && plural(collection.text_fields.length, "text field"),
  ]
    .filter(Boolean)
    .join(" · ");
}
