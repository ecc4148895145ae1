// A table column that shows each row's share of a total. Its styles are in data.css.

import { html } from "../../lib/html.js";

export function shareColumn(amount, total) {
  const cell = (row) => {
    const width = `${Math.round((100 * amount(row)) / (total || 1))}%`;
    return html`
      <div class="row data-share">
        ${width}<span class="data-score-bar"><span style=${{ width }} /></span>
      </div>
    `;
  };
  return { header: "Share", numeric: true, optional: true, cell };
}
