import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { formatNumber, formatTime } from "../../lib/format.js";
import { useWidth } from "../../lib/hooks.js";
import { classes, html } from "../../lib/html.js";
import { useStore } from "../../lib/store.js";
import { theme } from "../../lib/theme.js";

const HEIGHT = 176;
const TIME_STEPS_MS = [10, 15, 30, 60, 120, 300, 600].map((seconds) => seconds * 1000);
const FONT = getComputedStyle(document.body).fontFamily;
const COMPACT = new Intl.NumberFormat("en-US", {
  notation: "compact",
  maximumSignificantDigits: 3,
});

/**
 * A time series chart. Its legend shows the sample under the pointer, or else the latest one.
 *
 * Each of the `series` is `{ field, label, color, dashed, fill, hideIfZero }`, where `color`
 * names a design token. Each of the `markers` is `{ time, label }`.
 */
export function Chart({ title, unit, series, samples, markers, format }) {
  const [container, width] = useWidth();
  const [hovered, setHovered] = useState(null);
  const dark = useDarkTheme();
  const plot = useRef();
  const latestMarkers = useRef();
  latestMarkers.current = markers;
  const data = [{ field: "time_ms" }, ...series].map(({ field, hideIfZero }) => {
    const values = samples.map((sample) => valueOf(sample, field));
    return hideIfZero && !values.some(Boolean) ? values.fill(null) : values;
  });

  useEffect(() => {
    if (width === 0) return;
    const options = plotOptions(container.current, series, latestMarkers, setHovered);
    plot.current = new uPlot({ ...options, width, height: HEIGHT }, data, container.current);
    return () => plot.current.destroy();
  }, [width, dark]);
  useEffect(() => {
    plot.current?.setData(data);
  }, [samples.length, samples.at(-1), markers.length]);

  const shown = samples[hovered] ?? samples.at(-1);
  const idle = data.slice(1).every((values) => values.every((value) => !value));
  const entry = ({ field, label, color, dashed }) => html`
    <div>
      <dt class="muted small">
        <span
          class=${classes("chart-swatch", dashed && "dashed")}
          style=${{ color: `var(--${color})` }}
        />${label}
      </dt>
      <dd>${format(valueOf(shown, field), shown)}</dd>
    </div>
  `;
  return html`
    <figure class="chart">
      <figcaption class="row">
        <h3>${title}</h3>
        <span class="muted small grow">${unit}</span>
        ${hovered !== null && html`<span class="muted small">${formatTime(shown.time_ms)}</span>`}
      </figcaption>
      <div class="chart-area">
        <div ref=${container} role="img" aria-label="${title} over time, in ${unit}" />
        ${idle && html`<p class="chart-idle muted">No requests recorded</p>`}
      </div>
      <dl class="chart-legend">${series.map(entry)}</dl>
    </figure>
  `;
}

/** In a partial sample, zero is not a measurement: the requests may have gone to another node. */
function valueOf(sample, field) {
  return sample.partial && sample[field] === 0 ? null : (sample[field] ?? null);
}

function useDarkTheme() {
  const selected = useStore(theme);
  const [query] = useState(() => matchMedia("(prefers-color-scheme: dark)"));
  const [systemDark, setSystemDark] = useState(query.matches);
  useEffect(() => {
    query.onchange = () => setSystemDark(query.matches);
    return () => (query.onchange = null);
  }, []);
  return selected === "system" ? systemDark : selected === "dark";
}

function plotOptions(element, series, markers, onHover) {
  // A canvas cannot use CSS variables, so the browser resolves them on an element.
  function resolve(token) {
    element.style.color = `var(--${token})`;
    return getComputedStyle(element).color;
  }
  const [muted, border] = [resolve("muted"), resolve("border")];
  const axis = { stroke: muted, font: `11px ${FONT}`, ticks: { show: false } };
  return {
    ms: 1,
    padding: [18, 26, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false }, sync: { key: "activity" } },
    scales: { y: { range: (_, min, max) => (max ? uPlot.rangeNum(0, max, 0.1, true) : [0, 1]) } },
    axes: [
      {
        ...axis,
        size: 26,
        gap: 9,
        space: 64,
        incrs: TIME_STEPS_MS,
        grid: { show: false },
        values: timeLabels,
      },
      {
        ...axis,
        size: 44,
        grid: { stroke: border, width: 1 },
        values: (_, ticks) =>
          ticks.map((it) => (it < 10_000 ? formatNumber(it) : COMPACT.format(it))),
      },
    ],
    series: [
      {},
      ...series.map(({ color, dashed, fill }) => ({
        stroke: resolve(color),
        width: dashed ? 1.25 : 1.75,
        dash: dashed ? [4 * devicePixelRatio, 3 * devicePixelRatio] : undefined,
        fill: fill ? resolve(color).replace("rgb(", "rgba(").replace(")", ", 0.1)") : undefined,
        points: { show: false, size: 4, fill: resolve(color), filter: isolatedPoints },
      })),
    ],
    hooks: {
      setCursor: [(plot) => onHover(plot.cursor.idx ?? null)],
      draw: [(plot) => drawMarkers(plot, markers.current, muted)],
    },
  };
}

function timeLabels(plot, ticks, axis, space, stepMs) {
  return ticks.map((time) => formatTime(time).slice(0, stepMs < 60_000 ? 8 : 5));
}

/** Returns the indexes of the values that have no neighbor, and are therefore not on any line. */
function isolatedPoints(plot, seriesIndex) {
  const values = plot.data[seriesIndex];
  return [...values.keys()].filter(
    (index) => values[index] != null && values[index - 1] == null && values[index + 1] == null,
  );
}

/** Draws markers, newest first. A label is omitted if it would be cut off or overlap another. */
function drawMarkers(plot, markers, color) {
  const { ctx, bbox } = plot;
  const scale = devicePixelRatio;
  let labeledFrom = Infinity;
  ctx.save();
  Object.assign(ctx, { strokeStyle: color, fillStyle: color, lineWidth: scale });
  Object.assign(ctx, { font: `${11 * scale}px ${FONT}`, textAlign: "right", textBaseline: "top" });
  // The line is solid, because dashes mean p99.
  ctx.setLineDash([]);
  for (const { time, label } of markers) {
    const x = Math.round(plot.valToPos(time, "x", true));
    if (x < bbox.left || x > bbox.left + bbox.width) continue;
    const labelX = x - 5 * scale - ctx.measureText(label).width;
    const labeled = x < labeledFrom && labelX >= 0;
    ctx.beginPath();
    ctx.moveTo(x, labeled ? 2 * scale : bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
    if (labeled) ctx.fillText(label, x - 5 * scale, 2 * scale);
    labeledFrom = labelX - 5 * scale;
  }
  ctx.restore();
}
