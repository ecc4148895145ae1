import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { classes, html } from "../lib/html.js";
import { Button, Form } from "./form.js";

/**
 * A modal dialog, which is open while it is rendered. Its content is a form, so a submit button in
 * `footer` calls `onSubmit`. Escape and the close button call `onClose`, unless it is `busy`.
 */
export function Dialog({ title, footer, wide, busy, onSubmit, onClose, children }) {
  const ref = useRef();
  const titleId = useId();
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog.showModal();
    // Closing the dialog before it is removed returns the focus to the control that opened it.
    return () => dialog.close();
  }, []);
  function cancel(event) {
    // Browsers let a second Escape close the dialog, whatever the page does.
    if (!busy || !event.cancelable) onClose();
    event.preventDefault();
  }
  return html`
    <dialog
      ref=${ref}
      class=${classes("dialog", wide && "wide")}
      aria-labelledby=${titleId}
      onCancel=${cancel}
    >
      <${Form} onSubmit=${busy ? undefined : onSubmit}>
        <div class="dialog-header">
          <h2 id=${titleId} class="grow">${title}</h2>
          <${Button}
            variant="ghost"
            icon="close"
            label="Close dialog"
            disabled=${busy}
            onClick=${onClose}
          />
        </div>
        <div class="dialog-body stack">${children}</div>
        ${footer && html`<div class="dialog-footer">${footer}</div>`}
      <//>
    </dialog>
  `;
}
