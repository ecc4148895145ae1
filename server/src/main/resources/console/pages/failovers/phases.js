// Draws the phases of a leader change to scale.

import { formatNumber } from "../../lib/format.js";
import { classes, html } from "../../lib/html.js";
import { formatMeasured, phasesOf } from "./history.js";

const MAX_TICKS = 5;

/** A single bar for the write pause, on a scale that ends at `maxMs`. */
export function PauseBar({ election, maxMs }) {
  if (election.unavailable_ms < 0) return null;
  const segment = ({ ms }, index) =>
    ms > 0 && html`<span class="phase-${index}" style=${{ flexGrow: ms }} />`;
  const phases = phasesOf(election);
  return html`
    <span class="pause-bar" style=${{ width: `${(100 * election.unavailable_ms) / maxMs}%` }}>
      ${phases.every(({ ms }) => ms >= 0) && phases.map(segment)}
    </span>
  `;
}

/** A waterfall chart with one row for each phase. */
export function PhaseChart({ election }) {
  const phases = phasesOf(election);
  if (phases.every(({ ms }) => ms < 0)) {
    return html`
      <p class="muted">
        The phases were not measured. Only a node that wins an election can measure them, and it
        must have been in contact with the previous leader.
      </p>
    `;
  }
  const endMs = Math.max(1, election.unavailable_ms, ...phases.map((it) => it.startMs + it.ms));
  const magnitude = 10 ** Math.max(0, Math.floor(Math.log10(endMs / MAX_TICKS)));
  const step = [1, 2, 5, 10].map((n) => n * magnitude).find((n) => n * MAX_TICKS >= endMs);
  const steps = Math.ceil(endMs / step);
  const percent = (ms) => `${(100 * ms) / (steps * step)}%`;
  const [unit, unitMs] = endMs >= 1000 ? ["s", 1000] : ["ms", 1];

  const tick = (_, n) => html`
    <span
      class=${classes("failover-tick", n % 2 === 1 && steps > 2 && "minor")}
      style=${{ left: percent(n * step) }}
    >
      <span>${formatNumber((n * step) / unitMs)} ${unit}</span>
    </span>
  `;
  const label = ({ name, description, ms }) => html`
    <li>
      <span class="phase-name">${name}</span>
      <strong class=${classes(ms < 0 && "muted")}>${formatMeasured(ms)}</strong>
      <span class="phase-description muted small">${description}</span>
    </li>
  `;
  const bar = ({ startMs, ms }, index) => html`
    <div class="phase-lane">
      ${
        ms >= 0 &&
        html`<span
          class="phase-${index}"
          style=${{ left: percent(startMs), width: percent(ms) }}
        />`
      }
    </div>
  `;
  const origin = `the start of the ${election.detected_ms >= 0 ? "outage" : "election"}`;
  return html`
    <figure class="phases">
      <ol>
        ${phases.map(label)}
      </ol>
      <div class="phase-plot" aria-hidden="true">
        ${Array.from({ length: steps + 1 }, tick)} ${phases.map(bar)}
      </div>
      <figcaption class="muted small">Time since ${origin}</figcaption>
    </figure>
  `;
}
