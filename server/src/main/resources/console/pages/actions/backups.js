// The backups in the contacted node's repository, and the action that creates one.

import { useEffect, useState } from "preact/hooks";
import {
  Badge,
  Banner,
  Button,
  Card,
  Empty,
  ErrorBanner,
  Loading,
  Message,
  Table,
} from "../../components/index.js";
import { get } from "../../lib/api.js";
import { formatBytes, formatDateTime, UNKNOWN } from "../../lib/format.js";
import { poll, useRequest } from "../../lib/hooks.js";
import { html } from "../../lib/html.js";
import { change } from "./members.js";

const SHOWN = 10;
const POLL_INTERVAL_MS = 1000;

const PROGRESS = {
  running: { tone: "info", title: "A backup is running" },
  done: { tone: "ok", title: "The last requested backup succeeded" },
  failed: { tone: "danger", title: "The last requested backup failed" },
};

function createBackup(onSent) {
  return {
    label: "Back up",
    title: "Create a backup",
    async plan() {
      const plan = await change("POST", "/v1/backups", { dry_run: true });
      return {
        initialize: plan.initialize,
        steps: [
          `${plan.node} copies a consistent snapshot of its data to the repository.`,
          "Files that are already there are not copied again. Writes continue meanwhile.",
        ],
        facts: [
          ["Repository", html`<code>${plan.repository}</code>`],
          ["Data size", formatBytes(plan.data_bytes)],
        ],
        warnings: plan.initialize ? [plan.message] : [],
      };
    },
    async run({ initialize }) {
      await change("POST", "/v1/backups", { initialize }).finally(onSent);
      return {
        tone: "info",
        title: "The backup was started",
        message: "It continues if you leave this page. Its result appears under Backups.",
      };
    },
  };
}

function condition({ problem, abandoned }) {
  if (problem) return html`<${Badge} tone="danger" icon="danger">Not restorable<//> ${problem}`;
  return abandoned
    ? html`<${Badge} tone="warning" icon="warning">Discarded history<//>`
    : html`<${Badge} tone="ok" icon="ok">Complete<//>`;
}

const COLUMNS = [
  { header: "Created", cell: (it) => (it.time_ms ? formatDateTime(it.time_ms) : it.id) },
  { header: "ID", optional: true, cell: (it) => html`<code>${it.id}</code>` },
  { header: "Cluster", cell: (it) => it.group_id?.split("-")[0] ?? UNKNOWN },
  { header: "Node", optional: true, cell: (it) => it.node ?? UNKNOWN },
  { header: "Type", optional: true, cell: (it) => (it.scheduled ? "Scheduled" : "Manual") },
  { header: "Size", numeric: true, cell: (it) => formatBytes(it.bytes) },
  { header: "State", cell: condition },
];

/** Lists the latest backups. Listing a repository is costly, so it is polled only during a backup. */
export function Backups({ icon, readonly, onAction }) {
  const {
    data: loaded,
    error,
    reload,
  } = useRequest((signal) => get("/v1/backups", {}, { signal }), []);
  const [polled, setPolled] = useState();
  useEffect(() => {
    setPolled(undefined);
    if (loaded?.current?.state !== "running") return;
    const stop = poll(async (signal) => {
      const list = await get("/v1/backups", {}, { signal }).catch(() => undefined);
      if (!list) return;
      setPolled(list);
      if (list.current?.state !== "running") stop();
    }, POLL_INTERVAL_MS);
    return stop;
  }, [loaded]);
  const list = polled ?? loaded;
  const failure = error ?? (list?.error && { message: list.error });
  const button = html`
    <${Button} small icon=${icon ?? "archive"} onClick=${() => onAction(createBackup(reload))}>
      Back up now
    <//>
  `;
  return html`
    <${Card}
      flush
      title="Backups"
      description=${list?.repository}
      actions=${list?.repository && !readonly && button}
    >
      <div class="backup-notices stack">
        <${ErrorBanner} title="Cannot list the backups" error=${failure} onRetry=${reload} />
        ${
          list?.current &&
          html`
            <${Banner} ...${PROGRESS[list.current.state]}>
              <${Message} text=${list.current.message} />
            <//>
          `
        }
      </div>
      ${!failure && html`<${BackupTable} list=${list} />`}
    <//>
  `;
}

function BackupTable({ list }) {
  if (!list) return html`<${Loading} />`;
  if (!list.repository) {
    return html`
      <${Empty} icon="archive" title="This node has no backup repository">
        <${Message}
          text="Set \`backup.repository\` on a member and use its console, or run \`quorate backup create\`"
        />
      <//>
    `;
  }
  return html`
    <${Table}
      label="Latest backups"
      columns=${COLUMNS}
      rows=${list.backups.slice(0, SHOWN)}
      rowKey=${(backup) => backup.id}
      empty=${html`<${Empty} icon="archive" title="The repository has no backups yet" />`}
    />
    ${
      list.backups.length > SHOWN &&
      html`
        <p class="backup-notices muted small">
          The latest ${SHOWN} of ${list.backups.length}. <code>quorate backup list</code> shows all.
        </p>
      `
    }
  `;
}
