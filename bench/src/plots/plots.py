"""Draws the benchmark plots from JSON results. Run it with bench/plots.

A plot has a transparent background and only mid-tone colors, so one file is readable in light and dark themes.
A value that was measured in rounds is their median, and whiskers show the lowest and highest round.
"""

import argparse
import json
from pathlib import Path
from statistics import median

import matplotlib.pyplot as plt
from matplotlib.ticker import FuncFormatter, NullLocator

ROOT = Path(__file__).resolve().parents[3]
QUORATE, OTHER, TEXT = "#2f81d6", "#cc6f1a", "#797f87"
BACKGROUNDS = {"light": "#ffffff", "dark": "#0d1117"}
WIDTH_INCHES = 8
NAMES = {"quorate": "Quorate", "postgresql": "PostgreSQL", "redis": "Redis"}

STYLE = {
    "font.size": 10,
    "text.color": TEXT,
    "axes.labelcolor": TEXT,
    "axes.edgecolor": TEXT,
    "axes.facecolor": "none",
    "axes.spines.top": False,
    "axes.spines.right": False,
    "axes.titlesize": 10,
    "xtick.color": TEXT,
    "ytick.color": TEXT,
    "grid.color": TEXT,
    "grid.alpha": 0.25,
    "legend.frameon": False,
    "figure.constrained_layout.use": True,
    # The same results produce the same file.
    "svg.hashsalt": "quorate",
}


def name(store):
    return NAMES.get(store, store)


def number(value, _position=None):
    return f"{value:,.0f}" if value >= 10 or value == int(value) else f"{value:.1f}"


def rates(rounds, field="ops_per_second"):
    return [each[field] for each in rounds]


def whiskers(samples):
    """Returns the distances from each median to the lowest and the highest value."""
    return [[median(s) - min(s) for s in samples], [max(s) - median(s) for s in samples]]


def figure(title, height_inches, rows=1, columns=1, **options):
    """Returns a figure and the list of its panels."""
    result, panels = plt.subplots(rows, columns, figsize=(WIDTH_INCHES, height_inches), squeeze=False, **options)
    result.suptitle(title, x=0.01, ha="left", fontsize=12, fontweight="bold")
    return result, list(panels.flat)


def legend(plot, panel, columns=4):
    plot.legend(*panel.get_legend_handles_labels(), loc="outside lower center", ncols=columns)


def bars(panel, title, labels, samples):
    """Draws horizontal bars with their values."""
    colors = [QUORATE if label.startswith("Quorate") else OTHER for label in labels]
    medians = [median(sample) for sample in samples]
    drawn = panel.barh(labels, medians, xerr=whiskers(samples), color=colors, ecolor=TEXT, height=0.7)
    panel.bar_label(drawn, [number(value) for value in medians], padding=4)
    panel.set_title(title, loc="left")
    panel.invert_yaxis()
    panel.margins(x=0.2)
    panel.set_xticks([])
    panel.spines["bottom"].set_visible(False)
    panel.tick_params(length=0)


def bar_panels(title, panels, columns=2):
    """Draws one panel with its own scale for each (title, labels, samples), or returns None if there are none."""
    if not panels:
        return None
    columns = min(columns, len(panels))
    rows = -(-len(panels) // columns)
    plot, axes = figure(title, 0.5 + (0.35 + 0.35 * len(panels[0][1])) * rows, rows, columns)
    for panel, content in zip(axes, panels):
        bars(panel, *content)
    for unused in axes[len(panels) :]:
        unused.set_visible(False)
    return plot


def curve(panel, samples_by_keys, **style):
    """Draws a metric over the number of keys."""
    keys = sorted(samples_by_keys)
    samples = [samples_by_keys[count] for count in keys]
    panel.errorbar(keys, [median(sample) for sample in samples], whiskers(samples), capsize=3, **style)
    panel.set_xscale("log")
    panel.set_xticks(keys, [number(count) for count in keys])
    panel.xaxis.set_minor_locator(NullLocator())
    panel.yaxis.set_major_formatter(FuncFormatter(number))
    panel.set_xlabel("Keys")
    panel.margins(x=0.1)
    panel.grid(True, axis="y")


def compared(document):
    return [result for result in document["results"] if result["outcome"] == "compared"]


def peer_panels(document):
    return [
        (
            result["row"] + ("" if result["mode"] == "consensus" else f", {result['mode']}"),
            ["Quorate", name(result["peer"])],
            [rates(result["quorate_rounds"]), rates(result["peer_rounds"])],
        )
        for result in compared(document)
    ]


def by_store(document, section):
    """Returns the measurements in a section of the results, Quorate's first."""
    return sorted(document.get(section, []), key=lambda each: each["store"] != "quorate")


def throughput(document):
    first = {row: place for place, row in enumerate(["put-256", "get-256", "put-1", "get-1"])}
    panels = sorted(peer_panels(document), key=lambda panel: first.get(panel[0], len(first)))
    return bar_panels("How many operations per second does a warm cluster serve?", panels)


def primary_replica(document):
    return bar_panels("How many puts per second does a primary with two replicas serve?", peer_panels(document))


def first_minute(document):
    starts = by_store(document, "starts")
    warm = [result for result in compared(document) if result["row"] == "put-256"]
    if not starts or not warm:
        return None
    plot, (panel,) = figure("How fast is a new cluster in its first minute?", 3.8)
    for start, (side, label, color, _) in zip(starts, sides(warm[0]["peer"])):
        puts = start["puts_per_second"]
        delay = f"writable after {start['start_ms'] / 1000:.1f} s"
        panel.plot(range(1, len(puts) + 1), puts, color=color, label=f"{label}, {delay}")
        panel.axhline(median(rates(warm[0][f"{side}_rounds"])), color=color, linestyle="--", label=f"{label}, warm")
    panel.set_title("put-256, operations per second", loc="left")
    panel.set_xlabel("Seconds since the cluster became writable")
    panel.yaxis.set_major_formatter(FuncFormatter(number))
    panel.set_xlim(left=0)
    panel.set_ylim(bottom=0)
    panel.grid(True, axis="y")
    legend(plot, panel, columns=2)
    return plot


def key_count(document):
    results = compared(document)
    rows = list(dict.fromkeys(result["row"] for result in results))
    if not rows:
        return None
    plot, panels = figure("How does throughput change with the number of keys?", 3.8, columns=len(rows))
    for panel, row in zip(panels, rows):
        for side, label, color, marker in sides(results[0]["peer"]):
            samples = {result["keys"]: rates(result[f"{side}_rounds"]) for result in results if result["row"] == row}
            curve(panel, samples, label=label, color=color, marker=marker)
        panel.set_title(f"{row}, operations per second", loc="left")
        panel.set_ylim(bottom=0)
    legend(plot, panels[0])
    return plot


def sides(peer):
    return [("quorate", "Quorate", QUORATE, "o"), ("peer", name(peer), OTHER, "s")]


def failover(document):
    results = by_store(document, "failovers")
    if not results:
        return None
    panel = (
        "Milliseconds from the kill to the next acknowledged put (lower is better)",
        [f"{name(each['store'])}, {each['timeouts']} timeouts" for each in results],
        [each["ms"] for each in results],
    )
    return bar_panels("How long do writes stop when the leader is killed under load?", [panel])


def idle(document):
    panels = [
        (title, [name(each["store"]) for each in results], [each[field] for each in results])
        for title, section, field in (
            ("Memory after startup, MiB", "starts", "memory_mib"),
            ("Memory after load, MiB", "idle", "memory_mib"),
            ("CPU time after load, ms/s", "idle", "cpu_ms_per_second"),
        )
        if (results := by_store(document, section))
    ]
    return bar_panels("What does an idle node use? (lower is better)", panels, columns=3)


def vector_search(document):
    labels = {"quorate": "Quorate, tuned", "quorate_default": "Quorate, default", "peer": "pgvector, tuned"}
    panels = [
        (
            f"{document['documents']:,} vectors of {document['dimension']} dimensions",
            [f"{label}, recall {result[f'{side}_recall']:.3f}" for side, label in labels.items()],
            [rates(result[f"{side}_rounds"], "per_cpu_second") for side in labels],
        )
        for result in document["results"]
        if result["operation"] == "searches" and "peer" in result
    ]
    return bar_panels("How many vector searches does one second of server CPU time serve?", panels, columns=1)


def soak(document):
    """Draws each series by minute, with the faults and, after a complete run, the two medians that the test compares."""
    series = {title: values for title, values in document["series"].items() if not title.startswith("p99")}
    columns = 4
    medians = {each["series"]: each for each in document.get("medians", [])}
    rows = -(-len(series) // columns)
    plot, panels = figure("Does anything keep growing on the node that is never killed?", 0.8 + 1.3 * rows, rows, columns)
    for panel, (title, values) in zip(panels, series.items()):
        minutes, quarter = len(values), len(values) // 4
        panel.plot(range(1, minutes + 1), values, color=QUORATE, linewidth=1, label="Value in each minute")
        faults = document["faults_at_minutes"]
        panel.vlines(faults, 0, 1, transform=panel.get_xaxis_transform(), color=TEXT, linewidth=0.4, label="Kill or membership change")
        if title in medians:
            levels = [medians[title]["baseline"], medians[title]["last"]]
            starts, ends = [quarter, minutes - quarter], [2 * quarter, minutes]
            panel.hlines(levels, starts, ends, color=OTHER, zorder=3, label="Medians that are compared")
        panel.set_title(title, loc="left", fontsize=7)
        panel.tick_params(labelsize=7)
        panel.set_xlim(0, minutes)
        if title.startswith("median"):
            percentiles = document["series"][title.replace("median", "p99")]
            panel.plot(range(1, minutes + 1), percentiles, color=QUORATE, linewidth=0.5, alpha=0.5, label="99th percentile")
            panel.set_yscale("log")
            panel.set_ylim(0.5, 10_000)
            panel.yaxis.set_major_formatter(FuncFormatter(number))
            panel.yaxis.set_minor_locator(NullLocator())
        else:
            panel.set_ylim(0, 1.2 * max(values))
    for unused in panels[len(series) :]:
        unused.set_visible(False)
    legend(plot, panels[len(series) - 1])
    return plot


# The name of each plot, the name of the result file that it shows, and the function that draws it.
PLOTS = [
    ("throughput", "throughput", throughput),
    ("first-minute", "throughput", first_minute),
    ("key-count", "keys", key_count),
    ("failover", "failover", failover),
    ("idle", "throughput", idle),
    ("primary-replica", "replication", primary_replica),
    ("vector-search", "search", vector_search),
    ("soak", "soak", soak),
]


def main():
    parser = argparse.ArgumentParser(prog="bench/plots")
    parser.add_argument("--results", type=Path, default=ROOT / "bench/results")
    parser.add_argument("--output", type=Path, default=ROOT / "docs/images/performance")
    parser.add_argument("--preview", type=Path)
    options = parser.parse_args()
    plt.switch_backend("agg")
    plt.rcParams.update(STYLE)
    for plot_name, results_name, draw in PLOTS:
        source = options.results / f"{results_name}.json"
        plot = draw(json.loads(source.read_text())) if source.exists() else None
        if plot is None:
            print(f"skipped {plot_name}: no results in {source}")
            continue
        options.output.mkdir(parents=True, exist_ok=True)
        target = options.output / f"{plot_name}.svg"
        plot.savefig(target, transparent=True, metadata={"Date": None})
        print(f"wrote {target}")
        if options.preview:
            options.preview.mkdir(parents=True, exist_ok=True)
            for theme, background in BACKGROUNDS.items():
                plot.savefig(options.preview / f"{plot_name}-{theme}.png", facecolor=background)


if __name__ == "__main__":
    main()
