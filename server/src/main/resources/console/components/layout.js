import { classes, html } from "../lib/html.js";
import { Icon } from "./icon.js";

/** The heading of a page. The children are its controls. */
export function PageHeader({ title, description, children }) {
  return html`
    <div class="page-header">
      <div>
        <h1>${title}</h1>
        ${description && html`<p class="muted">${description}</p>`}
      </div>
      ${children && html`<div class="row">${children}</div>`}
    </div>
  `;
}

/** A section of a page. With `flush`, the body has no padding, which suits a table. */
export function Card({ title, description, actions, flush, class: className, children }) {
  const header = html`
    <div class="card-header">
      <div>
        <h2>${title}</h2>
        ${description && html`<p class="muted small">${description}</p>`}
      </div>
      ${actions && html`<div class="row">${actions}</div>`}
    </div>
  `;
  return html`
    <section
      class=${classes("card", className)}
      aria-label=${typeof title === "string" ? title : undefined}
    >
      ${title && header}
      <div class=${classes("card-body", flush && "flush")}>${children}</div>
    </section>
  `;
}

/** One prominent figure. The children explain it. */
export function Stat({ label, value, tone = "neutral", children }) {
  return html`
    <dl class="card stat tone-${tone}">
      <dt>${label}</dt>
      <dd class="stat-value">
        ${tone !== "neutral" && html`<${Icon} name=${tone} size="18" />`}${value}
      </dd>
      ${children && html`<dd class="muted small">${children}</dd>`}
    </dl>
  `;
}

/** A list of `[name, value]` pairs. Falsy items are skipped. */
export function Facts({ items }) {
  const pair = ([name, value]) => html`
    <dt>${name}</dt>
    <dd>${value}</dd>
  `;
  return html`<dl class="facts">${items.filter(Boolean).map(pair)}</dl>`;
}

/**
 * A table that scrolls sideways if it does not fit.
 *
 * Each column is `{ header, cell(row), numeric, optional, hideHeader, class }`. Narrow screens omit
 * the optional columns. `label` names the table for screen readers, and `empty` replaces a table
 * without rows.
 */
export function Table({ label, columns, rows, rowKey, rowClass, empty }) {
  if (rows.length === 0 && empty) return empty;
  const visible = columns.filter(Boolean);
  const style = (column) =>
    classes(column.numeric && "numeric", column.optional && "optional", column.class);
  const header = (column) => html`
    <th scope="col" class=${style(column)}>
      <span class=${classes(column.hideHeader && "visually-hidden")}>${column.header}</span>
    </th>
  `;
  const line = (row, index) => html`
    <tr key=${rowKey?.(row) ?? index} class=${rowClass?.(row)}>
      ${visible.map((column) => html`<td class=${style(column)}>${column.cell(row)}</td>`)}
    </tr>
  `;
  return html`
    <div class="table-scroll" role="group" aria-label=${label} tabindex="0">
      <table class="table" aria-label=${label}>
        <thead>
          <tr>
            ${visible.map(header)}
          </tr>
        </thead>
        <tbody>
          ${rows.map(line)}
        </tbody>
      </table>
    </div>
  `;
}
