// Components that report a state. A tone is "neutral", "info", "ok", "warning" or "danger".

import { consoleUrl, ownRole, stateTone, useCluster } from "../lib/cluster.js";
import { label, sentence } from "../lib/format.js";
import { html } from "../lib/html.js";
import { loginRequested } from "../lib/session.js";
import { Button } from "./form.js";
import { Icon } from "./icon.js";

const OUTCOMES = {
  NOT_APPLIED: "Not applied: nothing was changed.",
  APPLIED: "Applied: the change took effect despite this error.",
  UNKNOWN: "Outcome unknown: the change may have taken effect, or may still do so.",
};

/** Why a node with each role redirects a request. */
const LIMITED_ROLES = {
  witness: "a witness, which stores no data",
  mirror: "a mirror, which is read-only and not a member",
  replica: "a replica, which is read-only",
};

/** A short label. */
export function Badge({ tone = "neutral", icon, children }) {
  return html`
    <span class="badge tone-${tone}">
      ${icon && html`<${Icon} name=${icon} size="12" />`}${children}
    </span>
  `;
}

/** The state of a member or a mirror. */
export function StateBadge({ state }) {
  const tone = stateTone(state);
  return html`<${Badge} tone=${tone} icon=${tone}>${label(state)}<//>`;
}

/** A server message, in which text between backticks is shown as code. */
export function Message({ text }) {
  return sentence(text)
    .split("`")
    .map((part, index) => (index % 2 === 1 ? html`<code>${part}</code>` : part));
}

/** A notice that screen readers announce. */
export function Banner({ tone = "info", title, actions, children }) {
  return html`
    <div class="banner tone-${tone}" role=${tone === "danger" ? "alert" : "status"}>
      <${Icon} name=${tone === "neutral" ? "info" : tone} />
      <div class="banner-text">
        ${title && html`<strong>${title}</strong>`}
        <div>${children}</div>
      </div>
      ${actions && html`<div class="row">${actions}</div>`}
    </div>
  `;
}

/** Shows an error, if there is one. With `write`, also says whether the change took effect. */
export function ErrorBanner({ error, title, write, onRetry, children }) {
  if (!error) return null;
  const outcome = write && OUTCOMES[error.outcome];
  const retry = onRetry && html`<${Button} small icon="refresh" onClick=${onRetry}>Retry<//>`;
  const command = error.body?.command;
  if (command) {
    const reason = error.message.replace(` \`${command}\``, "");
    return html`
      <${Banner} tone="danger" title="The node's own certificate is required" actions=${retry}>
        <p>${reason}:</p>
        <pre>${command}</pre>
        ${outcome && html`<p>${outcome}</p>`} ${children}
      <//>
    `;
  }
  return html`
    <${Banner}
      tone=${outcome && error.outcome !== "NOT_APPLIED" ? "warning" : "danger"}
      title=${title ?? (error.code === "PERMISSION_DENIED" ? "Permission denied" : undefined)}
      actions=${remedyFor(error) ?? retry}
    >
      <p>
        ${error.code === "REDIRECT" ? html`<${Redirect} error=${error} />` : html`<${Message} text=${error.message} />`}
      </p>
      ${outcome && html`<p>${outcome}</p>`} ${children}
    <//>
  `;
}

/** Returns the control that resolves an error that a retry cannot, if there is one. */
function remedyFor({ code, message }) {
  if (code === "REDIRECT") return html`<${LeaderLink} />`;
  // Even without access control, a port that other machines can reach refuses anonymous changes.
  if (code === "REFUSED" && message.includes("without credentials")) {
    return html`<${Button} small icon="key" onClick=${() => loginRequested.set(true)}>Log in<//>`;
  }
  return undefined;
}

function Redirect({ error }) {
  const { status } = useCluster();
  const role = status && LIMITED_ROLES[ownRole(status)];
  return role ? `${status.reported_by} is ${role}.` : sentence(error.message);
}

/** A link to the current view in the leader's console. Shows nothing if there is no leader. */
export function LeaderLink() {
  const { status } = useCluster();
  const leader = status?.nodes.find((node) => node.id === status.leader);
  if (!leader?.http) return null;
  return html`<a class="button small" href=${consoleUrl(leader)}>Open ${leader.id}</a>`;
}

/** Explains why there is nothing to show. */
export function Empty({ icon = "info", title, actions, children }) {
  return html`
    <div class="placeholder">
      <${Icon} name=${icon} size="24" />
      <strong>${title}</strong>
      ${children && html`<div>${children}</div>`}
      ${actions && html`<div class="row">${actions}</div>`}
    </div>
  `;
}

/** Stands in for content that is loading. */
export function Loading({ label = "Loading…" }) {
  return html`<div class="placeholder" role="status"><span class="spinner" />${label}</div>`;
}

/** Stands in for a page that needs the cluster's status, given a `useCluster()` without one. */
export function NoStatus({ cluster }) {
  if (!cluster.forbidden && !cluster.error) return html`<${Loading} />`;
  const content = cluster.forbidden
    ? html`
        <${Empty} icon="lock" title="You cannot view the cluster's status">
          This page requires the read permission on the cluster. You can still use the${" "}
          <a href="#/keys">keys</a> and <a href="#/collections">collections</a> that your roles
          allow.
        <//>
      `
    : html`<${Empty} icon="server" title="No status yet">The console retries every second.<//>`;
  return html`<div class="card">${content}</div>`;
}
