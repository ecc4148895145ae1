// The Keys page. Its URL holds the `prefix`, the selected `key`, and `view=watch`.

import { useEffect, useState } from "preact/hooks";
import {
  Banner,
  Button,
  Card,
  Empty,
  Field,
  Form,
  PageHeader,
  Segmented,
} from "../components/index.js";
import { classes, html, loadStylesheet } from "../lib/html.js";
import { href, navigate } from "../lib/router.js";
import { useSession } from "../lib/session.js";
import { LocalCopyBanner, useDraft } from "./data/reads.js";
import { canAccess, grantedPrefixes } from "./keys/access.js";
import { KeyDetails } from "./keys/details.js";
import { KeyEditor } from "./keys/editor.js";
import { KeyList } from "./keys/list.js";
import { Watch } from "./keys/watch.js";

await loadStylesheet("pages/data/data.css");

const VIEWS = [
  { value: "browse", label: "Browse" },
  { value: "watch", label: "Watch" },
];

export default function KeysPage({ params }) {
  useSession();
  const readable = grantedPrefixes("read");
  const prefix = params.get("prefix") ?? readable[0] ?? "";
  const selected = params.get("key") || null;
  const watching = params.get("view") === "watch";
  const current = { prefix: params.get("prefix"), view: params.get("view"), key: selected };
  const open = (changes) => navigate("/keys", { ...current, ...changes });
  const linkTo = (key) => href("/keys", { ...current, key });

  const [draft, setter] = useDraft({ prefix });
  const [creating, setCreating] = useState(false);
  const [notice, setNotice] = useState();
  const [generation, setGeneration] = useState(0);
  const refresh = () => setGeneration((count) => count + 1);
  useEffect(() => setNotice((old) => (old?.key === selected ? old : undefined)), [selected]);

  /** Reports a write, and selects `key`. */
  function written(verb, name, receipt, key) {
    setNotice({ verb, name, receipt, key });
    setCreating(false);
    refresh();
    open({ key });
  }

  const header = html`
    <${PageHeader} title="Keys" description="Browse, edit and watch keys by prefix.">
      <${Button}
        variant="primary"
        icon="plus"
        disabled=${readable.length === 0 || grantedPrefixes("write").length === 0}
        onClick=${() => setCreating(true)}
      >
        New key
      <//>
    <//>
  `;
  if (readable.length === 0) {
    return html`
      ${header}
      <${Card}>
        <${Empty} icon="lock" title="You cannot read any keys">
          Ask an administrator for a role with the read permission on a key prefix.
        <//>
      <//>
    `;
  }
  const listProps = { prefix, selected, linkTo, generation };
  return html`
    ${header}
    <${LocalCopyBanner} />
    <${Form}
      class="toolbar"
      onSubmit=${() => (draft.prefix === prefix ? refresh() : open({ ...draft, key: null }))}
    >
      <${Field}
        class="grow"
        label="Prefix"
        mono
        placeholder="All keys"
        value=${draft.prefix}
        onInput=${setter("prefix")}
      />
      <${Button} type="submit" icon="search">Apply<//>
      <${Segmented}
        label="View"
        options=${VIEWS}
        value=${watching ? "watch" : "browse"}
        onChange=${(view) => open({ ...draft, view: view === "watch" ? view : null })}
      />
    <//>
    ${
      !readable.includes("") &&
      html`
        <p class="row muted small">
          Your roles allow reading these prefixes:
          ${readable.map(
            (name) => html`
              <a class="data-name" href=${href("/keys", { prefix: name, view: current.view })}>
                ${name}
              </a>
            `,
          )}
        </p>
      `
    }
    ${notice && html`<${WriteNotice} ...${notice} />`}
    <div class=${classes("data-split", selected && "open")}>
      ${
        canAccess("read", prefix)
          ? html`<${watching ? Watch : KeyList} key=${prefix} ...${listProps} />`
          : html`
              <${Card}>
                <${Empty} icon="lock" title="You cannot read all keys with this prefix">
                  Choose one of the prefixes above, or a longer one.
                <//>
              <//>
            `
      }
      ${
        selected &&
        html`
          <${KeyDetails}
            key=${`details ${selected}`}
            name=${selected}
            generation=${generation}
            onRefresh=${refresh}
            onSaved=${(name, receipt) => written("Saved", name, receipt, name)}
            onDeleted=${(receipt) => written("Deleted", selected, receipt, null)}
            onClose=${() => open({ key: null })}
          />
        `
      }
    </div>
    ${
      creating &&
      html`
        <${KeyEditor}
          name=${prefix}
          onSaved=${(name, receipt) => written("Saved", name, receipt, name)}
          onClose=${() => {
            setCreating(false);
            refresh();
          }}
        />
      `
    }
  `;
}

function WriteNotice({ verb, name, receipt }) {
  const nodes = receipt.acknowledged_by.join(", ");
  return html`
    <${Banner} tone="ok">
      ${verb} <span class="data-name">${name}</span> at revision${" "}
      ${receipt.revision}${nodes && `, replicated to ${nodes}`}.
    <//>
  `;
}
