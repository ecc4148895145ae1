import { useMemo, useState } from "preact/hooks";
import { Banner, Button, Dialog, Field, Segmented } from "../../components/index.js";
import { formatBytes, formatDuration } from "../../lib/format.js";
import { html } from "../../lib/html.js";
import { fromEscaped, readField, toName, toText, writeField } from "../data/bytes.js";
import { isJson } from "../data/content.js";
import { fromDraft, initialDraft, toDraft } from "./draft.js";
import { Value } from "./value.js";
import { readKey, useKeyWrite, WriteError } from "./writes.js";

const ESCAPE_HINT = "\\xNN stands for the byte with the hexadecimal value NN.";

const expires = (record) => record?.lease_id !== undefined || record?.ttl_ms !== undefined;

/**
 * A dialog that edits `record`, or creates a key if there is none. The write succeeds only if the
 * key still has the revision that the user saw. Calls `onSaved(name, receipt)` afterward.
 */
export function KeyEditor({ name: initialName, record, onSaved, onClose }) {
  const [name, setName] = useState(initialName);
  const original = useMemo(() => initialDraft(readField(record ?? {}, "value")), []);
  const [draft, setDraft] = useState(original);
  const [expiry, setExpiry] = useState("keep");
  const [seconds, setSeconds] = useState("");
  // The record that the write replaces. A conflict advances it to the record that is displayed.
  const [base, setBase] = useState(record ?? null);
  const [conflict, setConflict] = useState(false);
  const bytes = useMemo(() => fromDraft(draft), [draft]);
  const key = fromEscaped(name);

  const write = useKeyWrite(
    (receipt) => onSaved(toName(key), receipt),
    async () => {
      const current = await readKey(name);
      // There is no expiry left to keep, and the key must not become permanent by default.
      if (!current && expires(base) && expiry === "keep") setExpiry("ttl");
      setBase(current);
      setConflict(true);
    },
  );

  async function expiryFields() {
    if (expiry === "ttl") return { ttl_ms: Math.round(Number(seconds) * 1000) };
    if (expiry === "never" || !expires(base)) return {};
    if (base.lease_id) return { lease_id: base.lease_id };
    // A put restarts the TTL, so it needs the time that remains now, not when the editor opened.
    return { ttl_ms: Math.max(1, (await readKey(name))?.ttl_ms ?? base.ttl_ms) };
  }
  function save() {
    write.submit(async () => ({
      method: "PUT",
      query: writeField("key", key),
      body: {
        ...writeField("value", bytes),
        ...(await expiryFields()),
        if_revision: base?.revision ?? "0",
      },
    }));
  }
  function rename(value) {
    setName(value);
    setBase(null);
    setConflict(false);
  }
  function startOver() {
    setDraft(initialDraft(readField(base, "value")));
    setExpiry("keep");
    setConflict(false);
  }

  // Overwriting is not the form's default action, so that a repeated Enter cannot trigger it.
  const overwrite = html`
    <${Button}
      small
      variant="danger"
      busy=${write.busy}
      disabled=${!bytes}
      onClick=${(event) => event.currentTarget.form.reportValidity() && save()}
    >
      ${base ? "Overwrite" : "Create again"}
    <//>
  `;
  const blocked = (conflict && !write.unresolved) || !bytes;
  return html`
    <${Dialog}
      wide
      title=${record ? "Edit key" : "New key"}
      busy=${write.busy}
      unsaved=${draft.text !== original.text}
      onSubmit=${save}
      onClose=${onClose}
      footer=${html`
        <${Button} disabled=${write.busy} onClick=${onClose}>
          ${write.unresolved ? "Close" : "Cancel"}
        <//>
        <${Button}
          type="submit"
          variant="primary"
          busy=${write.busy && !blocked}
          disabled=${blocked}
        >
          ${write.unresolved ? "Retry" : "Save"}
        <//>
      `}
    >
      <fieldset class="data-fields stack" disabled=${write.unresolved}>
        <${Field}
          label="Key"
          mono
          required
          autofocus=${!record}
          readonly=${Boolean(record) || write.busy}
          hint=${name.includes("\\x") ? ESCAPE_HINT : undefined}
          value=${name}
          onInput=${rename}
        />
        <${ValueField}
          draft=${draft}
          bytes=${bytes}
          record=${record}
          rows=${conflict ? 5 : 12}
          onChange=${setDraft}
        />
        <div class="toolbar">
          <${Field}
            label="Expiry"
            options=${expiryOptions(base, expiry)}
            value=${expiry}
            onInput=${setExpiry}
          />
          ${
            expiry === "ttl" &&
            html`
              <${Field}
                label="TTL in seconds"
                type="number"
                min="0.001"
                step="any"
                required
                value=${seconds}
                onInput=${setSeconds}
              />
            `
          }
        </div>
        ${
          conflict &&
          html`
            <${Banner}
              tone="warning"
              title=${conflictTitle(record, base)}
              actions=${html`
                ${base && html`<${Button} small onClick=${startOver}>Discard my changes<//>`}
                ${overwrite}
              `}
            >
              Your value was not saved.
              ${base && ` This is the current value, at revision ${base.revision}:`}
            <//>
            ${base && html`<${Value} label="Current value" record=${base} />`}
          `
        }
      </fieldset>
      <${WriteError} write=${write} />
    <//>
  `;
}

function conflictTitle(record, current) {
  if (!current) return "This key expired or was deleted while you were editing";
  return record ? "This key changed while you were editing" : "This key already exists";
}

function expiryOptions(base, selected) {
  let keep = "Never expires";
  if (base?.lease_id) keep = `Keep lease ${base.lease_id}`;
  else if (expires(base)) keep = `Keep the remaining TTL (about ${formatDuration(base.ttl_ms)})`;
  return [
    { value: "keep", label: keep },
    (expires(base) || selected === "never") && { value: "never", label: "Remove the expiry" },
    { value: "ttl", label: "Set a TTL" },
  ].filter(Boolean);
}

function ValueField({ draft, bytes, record, rows, onChange }) {
  const wasJson = useMemo(() => isJson(record?.value ?? ""), [record]);
  const formats = [
    { value: "text", label: "Text", disabled: !bytes || !toDraft(bytes, "text") },
    { value: "escaped", label: "Escaped", disabled: !bytes },
    { value: "base64", label: "Base64" },
  ];
  const notes = bytes && [
    `${formatBytes(bytes.length)}.`,
    draft.crlf && "Lines are saved with CRLF endings, as in the stored value.",
    draft.format === "escaped" && ESCAPE_HINT,
  ];
  const brokenJson = wasJson && bytes && !isJson(toText(bytes) ?? "");
  return html`
    <div class="data-value-field">
      <${Field}
        label="Value"
        mono
        multiline
        rows=${rows}
        autofocus=${Boolean(record)}
        value=${draft.text}
        hint=${html`
          ${notes?.filter(Boolean).join(" ")}
          ${brokenJson && html`<strong class="data-warning"> The value is no longer valid JSON.</strong>`}
        `}
        error=${bytes ? undefined : "This is not valid Base64."}
        onInput=${(text) => onChange({ ...draft, text })}
      />
      <${Segmented}
        label="Editing format"
        options=${formats}
        value=${draft.format}
        onChange=${(format) => format !== draft.format && onChange(toDraft(bytes, format))}
      />
    </div>
  `;
}
