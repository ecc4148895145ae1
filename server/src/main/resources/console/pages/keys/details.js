import { useLayoutEffect, useRef, useState } from "preact/hooks";
import {
  Badge,
  Banner,
  Button,
  Card,
  Dialog,
  Empty,
  Facts,
  Loading,
} from "../../components/index.js";
import { formatNumber } from "../../lib/format.js";
import { html } from "../../lib/html.js";
import { fromEscaped, writeField } from "../data/bytes.js";
import { ReadError, useRead } from "../data/reads.js";
import { canAccess } from "./access.js";
import { Countdown } from "./countdown.js";
import { KeyEditor } from "./editor.js";
import { Value } from "./value.js";
import { readKey, useKeyWrite, WriteError } from "./writes.js";

/** Shows one key, and lets the user edit or delete it. Loads again when `generation` changes. */
export function KeyDetails({ name, generation, onRefresh, onSaved, onDeleted, onClose }) {
  const { data, error, loading } = useRead((read) => readKey(name, read), [name, generation]);
  // A dialog keeps the record that the user saw, because its revision is the write's condition.
  const [dialog, setDialog] = useState();
  const panel = useRef();
  useLayoutEffect(() => {
    const opener = document.activeElement;
    const element = panel.current;
    element.focus();
    return () => element.contains(document.activeElement) && opener.focus();
  }, []);

  function cancel() {
    setDialog();
    onRefresh();
  }
  function saved(...result) {
    setDialog();
    onSaved(...result);
  }
  const writable = canAccess("write", name);
  const action = (kind, icon, text) => html`
    <${Button}
      icon=${icon}
      disabled=${!writable}
      onClick=${() => setDialog({ kind, record: data })}
    >
      ${text}
    <//>
  `;
  return html`
    <div class="data-details" ref=${panel} role="region" aria-label="Selected key" tabindex="-1">
      <${Card}
        title=${html`<span class="data-name">${name}</span>`}
        actions=${html`
          <${Button}
            small
            icon="refresh"
            label="Refresh key"
            busy=${loading}
            onClick=${onRefresh}
          />
          <${Button} small icon="close" label="Close key" onClick=${onClose} />
        `}
      >
        <div class="stack">
          <${ReadError} title="Cannot read the key" error=${error} onRetry=${onRefresh} />
          ${data === undefined && !error && html`<${Loading} />`}
          ${
            data === null &&
            html`<${Empty} icon="key" title="This key does not exist">
              It may have expired or been deleted.
            <//>`
          }
          ${
            data &&
            html`
              <${Value} record=${data} />
              <${Facts}
                items=${[
                  ["Version", formatNumber(data.version)],
                  ["Modified", `Revision ${data.revision}`],
                  ["Created", `Revision ${data.create_revision}`],
                  ["Expires", describeExpiry(data)],
                ]}
              />
              <div class="row">
                ${action("edit", "edit", "Edit")} ${action("delete", "trash", "Delete")}
                ${!writable && html`<${Badge} icon="lock">No write permission<//>`}
              </div>
            `
          }
        </div>
      <//>
      ${
        dialog?.kind === "edit" &&
        html`<${KeyEditor}
          name=${name}
          record=${dialog.record}
          onSaved=${saved}
          onClose=${cancel}
        />`
      }
      ${
        dialog?.kind === "delete" &&
        html`<${DeleteDialog}
          name=${name}
          record=${dialog.record}
          onDeleted=${onDeleted}
          onClose=${cancel}
        />`
      }
    </div>
  `;
}

function describeExpiry(record) {
  if (record.lease_id) return `With lease ${record.lease_id}`;
  if (record.ttl_ms === undefined) return "Never";
  return html`<${Countdown} key=${record.revision} lead="In" ttlMs=${record.ttl_ms} />`;
}

function DeleteDialog({ name, record, onDeleted, onClose }) {
  const [conflict, setConflict] = useState(false);
  const write = useKeyWrite(onDeleted, () => setConflict(true));
  const query = { ...writeField("key", fromEscaped(name)), if_revision: record.revision };
  return html`
    <${Dialog}
      title="Delete this key?"
      busy=${write.busy}
      onSubmit=${() => write.submit(async () => ({ method: "DELETE", query }))}
      onClose=${onClose}
      footer=${html`
        <${Button} disabled=${write.busy} onClick=${onClose}>
          ${conflict || write.unresolved ? "Close" : "Cancel"}
        <//>
        <${Button} type="submit" variant="danger" busy=${write.busy} disabled=${conflict}>
          ${write.unresolved ? "Retry" : "Delete key"}
        <//>
      `}
    >
      <p>
        This deletes <strong class="data-name">${name}</strong>, unless it has changed since${" "}
        revision ${record.revision}. It cannot be undone.
      </p>
      ${
        conflict &&
        html`
          <${Banner} tone="warning" title="The key has changed">
            Another client changed or deleted it, so nothing was deleted. Close this dialog to see
            its current state.
          <//>
        `
      }
      <${WriteError} write=${write} />
    <//>
  `;
}
