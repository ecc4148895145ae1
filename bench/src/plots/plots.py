"""Draws the benchmark plots from JSON results. Run it with bench/plots.

A plot has a transparent background and only mid-tone colors, so one file is readable in light and dark themes.
Every value is the median of its rounds, and whiskers show the lowest and highest round.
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
NAMES = {"postgresql": "PostgreSQL", "redis": "Redis"}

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


def legend(plot, panel):
    plot.legend(*panel.get_legend_handles_labels(), loc="outside lower center", ncols=4)


def bars(panel, title, labels, samples):
    """Draws Quorate's bar above another, with their values."""
    medians = [median(sample) for sample in samples]
    drawn = panel.barh(labels, medians, xerr=whiskers(samples), color=[QUORATE, OTHER], ecolor=TEXT, height=0.7)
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
    plot, axes = figure(title, 0.5 + 1.05 * rows, rows, columns)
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


def peer_panels(document, include):
    return [
        (
            result["row"] + ("" if result["mode"] == "consensus" else f", {result['mode']}"),
            ["Quorate", name(result["peer"])],
            [rates(result["quorate_rounds"]), rates(result["peer_rounds"])],
        )
        for result in compared(document)
        if include(result["row"])
    ]


def is_unbatched(row):
    return row.startswith("http-") or row.endswith("-connections")


def throughput(document):
    panels = peer_panels(document, lambda row: not is_unbatched(row))
    return bar_panels("How many operations per second does a cluster serve?", panels)


def many_clients(document):
    panels = peer_panels(document, is_unbatched)
    return bar_panels("How many operations per second with one connection per caller?", panels)


def key_count(document):
    results = compared(document)
    rows = list(dict.fromkeys(result["row"] for result in results))
    if not rows:
        return None
    plot, panels = figure("How does throughput change with the number of keys?", 3.8, columns=len(rows))
    for panel, row in zip(panels, rows):
        for side, label, color, marker in sides(results[0]["peer"]):
            for distribution, line in (("uniform", "-"), ("zipfian", "--")):
                samples = {
                    result["keys"]: rates(result[f"{side}_rounds"])
                    for result in results
                    if (result["row"], result["distribution"]) == (row, distribution)
                }
                if samples:
                    curve(panel, samples, label=f"{label}, {distribution}", color=color, marker=marker, linestyle=line)
        panel.set_title(f"{row}, operations per second", loc="left")
        panel.set_ylim(bottom=0)
    legend(plot, panels[0])
    return plot


def sides(peer):
    return [("quorate", "Quorate", QUORATE, "o"), ("peer", name(peer), OTHER, "s")]


def failover(document):
    results = document["failovers"]
    if not results:
        return None
    plot, (panel,) = figure("How long do writes stop when the leader is killed under load?", 3.4)
    for side, label, color, marker in sides(results[0]["peer"]):
        samples = {result["keys"]: result[f"{side}_ms"] for result in results}
        curve(panel, samples, label=label, color=color, marker=marker)
    panel.set_title("Milliseconds from the kill to the next acknowledged put (lower is better)", loc="left")
    panel.set_ylim(bottom=0)
    legend(plot, panel)
    return plot


def commits(document):
    panels = [
        (
            f"{result['row']}, {result['keys']:,} keys",
            [document["head"], result["peer"]],
            [rates(result["quorate_rounds"]), rates(result["peer_rounds"])],
        )
        for result in compared(document)
    ]
    return bar_panels("How have operations per second changed since an earlier commit?", panels)


def new_cluster(document):
    titles = {
        "first_puts_per_s": f"Puts per second in the first {document['first_puts']} s (higher is better)",
        "first_write_ms": "Failover time, ms (lower is better)",
        "idle_memory_mib": "Memory of an idle node, MiB (lower is better)",
        "idle_cpu_ms_per_s": "CPU of an idle node, ms/s (lower is better)",
    }
    panels = []
    for metric, title in titles.items():
        results = [result for result in document["results"] if result["metric"] == metric]
        if len(results) == 2:
            labels = [document["head"] if each["side"] == "this tree" else each["side"] for each in results]
            panels.append((title, labels, [each["values"] for each in results]))
    return bar_panels("How does a new cluster compare with an earlier commit?", panels)


def vector_search(document):
    panels = [
        (
            f"{document['documents']:,} vectors of {document['dimension']} dimensions",
            [
                f"Quorate, recall {result['quorate_recall']:.3f}",
                f"{name(result['peer'])}, recall {result['peer_recall']:.3f}",
            ],
            [rates(result["quorate_rounds"], "per_cpu_second"), rates(result["peer_rounds"], "per_cpu_second")],
        )
        for result in document["results"]
        if result["operation"] == "searches" and "peer" in result
    ]
    return bar_panels("How many vector searches does one second of server CPU time serve?", panels, columns=1)


# The name of each plot, the name of the result file that it shows, and the function that draws it.
PLOTS = [
    ("throughput", "peers", throughput),
    ("many-clients", "clients", many_clients),
    ("key-count", "keys", key_count),
    ("failover", "keys", failover),
    ("commits", "compare", commits),
    ("regression", "regression", commits),
    ("new-cluster", "failover", new_cluster),
    ("vector-search", "search", vector_search),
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
