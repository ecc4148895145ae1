// The actions that move leadership. The server has no dry run for them, so their plans are derived
// from the cluster's status. See dialog.js for the shape of an action.

import { get } from "../../lib/api.js";
import { formatTerm, label, plural, sentence } from "../../lib/format.js";
import { html } from "../../lib/html.js";
import { formatMeasured } from "../failovers/history.js";
import { change, formatLag, inspect, memberPath } from "./members.js";

const NO_LEADER = "The cluster has no leader, so there is no leadership to hand over.";
const NO_SUCCESSOR = "No other voter is ready to become the leader.";
const PAUSE_STEP = "Writes pause during the handover. No acknowledged write is lost.";

/** A new leader records its election shortly after it starts to serve. */
const RECORD_ATTEMPTS = 6;
const RECORD_RETRY_MS = 400;

/** Returns the voters that could take over from the leader. */
function candidates(status) {
  return status.nodes
    .filter((node) => node.voter && node.state === "running")
    .filter((node) => node.id !== status.leader && node.role !== "witness");
}

function candidatesFact(status) {
  const describe = (node) => `${node.id} (${formatLag(node).toLowerCase()})`;
  return ["Candidates", candidates(status).map(describe).join(", ")];
}

function toleranceWarnings(status) {
  return status.leader && status.failure_tolerance === 0
    ? ["The cluster cannot tolerate a failure now. Writes stop if another voter fails."]
    : [];
}

/** Returns the first recorded change that matches, or undefined if none appears in time. */
async function findElection(matches) {
  for (let attempt = 0; attempt < RECORD_ATTEMPTS; attempt++) {
    // The action has succeeded, so a failure to read its record must not be reported as an error.
    const reply = await get("/v1/cluster/elections", { limit: 10 }, { timeoutMs: 3000 }).catch(
      () => undefined,
    );
    const election = reply?.elections.findLast(matches);
    if (election || !reply) return election;
    await new Promise((resolve) => setTimeout(resolve, RECORD_RETRY_MS));
  }
}

function pauseFact(election) {
  if (!election) return ["Write pause", "Not recorded yet"];
  const { from, to, unavailable_ms: ms } = election;
  const note =
    ms >= 0 && `From when ${from} could last commit a write until ${to} accepted writes.`;
  return [
    "Write pause",
    html`<strong>${formatMeasured(ms)}</strong>
      <p class="muted small">${note}</p>`,
  ];
}

async function leaderChanged({ leader, previous, term }, target = leader) {
  const election = await findElection((it) => it.term === term);
  return {
    tone: leader === target && leader !== previous ? "ok" : "warning",
    title: `${leader} is ${leader === previous ? "still" : "now"} the leader`,
    message: leader !== target && `${leader} won the election instead of ${target}`,
    facts: [pauseFact(election), ["Leadership", `${previous} → ${leader}, in ${formatTerm(term)}`]],
    term,
  };
}

/** Makes the leader hand over to the most suitable voter. */
export function stepDown(name) {
  return {
    label: "Step down",
    title: `Make ${name} step down`,
    async plan() {
      const { status } = await inspect(name);
      if (!status.leader) return { blocker: NO_LEADER };
      if (status.leader !== name) return { blocker: `${name} is no longer the leader.` };
      return {
        basis: status.term,
        steps: [
          `${name} hands leadership to the most suitable candidate, and becomes a follower.`,
          PAUSE_STEP,
        ],
        facts: [candidatesFact(status)],
        warnings: toleranceWarnings(status),
        blocker: candidates(status).length === 0 && NO_SUCCESSOR,
      };
    },
    run: async () => leaderChanged(await change("POST", "/v1/cluster/step-down", {})),
  };
}

/** Makes a voter the leader. */
export function transfer(name) {
  return {
    label: "Make leader",
    title: `Transfer leadership to ${name}`,
    confirmLabel: "Transfer leadership",
    async plan() {
      const { status, node } = await inspect(name);
      if (!status.leader) return { blocker: NO_LEADER };
      if (status.leader === name) return { blocker: `${name} is already the leader.` };
      return {
        basis: status.leader,
        steps: [
          `${status.leader} hands leadership to ${name}, and becomes a follower.`,
          PAUSE_STEP,
        ],
        facts: [[`Lag of ${name}`, formatLag(node)], node.region && ["Region", node.region]],
        warnings: toleranceWarnings(status),
        blocker:
          node.state !== "running" &&
          `${name} cannot become the leader in the state “${label(node.state)}”.`,
      };
    },
    run: async () => leaderChanged(await change("PUT", "/v1/cluster/leader", { node: name }), name),
  };
}

/** Keeps a node from being the leader. */
export function drain(name) {
  return {
    label: "Drain",
    title: `Drain ${name}`,
    async plan() {
      const [{ status }, stop] = await Promise.all([
        inspect(name),
        get(memberPath(name, "ok-to-stop")),
      ]);
      const leads = status.leader === name;
      const tolerance = plural(stop.failure_tolerance_after, "further failure");
      return {
        basis: leads,
        term: status.term,
        leads,
        steps: [
          leads && `${name} hands leadership to the most suitable candidate. ${PAUSE_STEP}`,
          `${name} avoids leadership until the drain is undone or the node restarts.`,
          "It keeps replicating and serving reads, and keeps its vote if it has one.",
        ],
        facts: [
          leads && candidatesFact(status),
          ["Safe to stop", stop.ok ? `Yes; the cluster would tolerate ${tolerance}` : "No"],
        ],
        warnings: stop.ok ? [] : [`Do not stop ${name} yet. ${sentence(stop.reason)}`],
        blocker: leads && candidates(status).length === 0 && NO_SUCCESSOR,
      };
    },
    async run({ leads, term }) {
      const { message } = await change("PUT", memberPath(name, "drain"), {});
      const election = leads ? await findElection((it) => it.term > term) : undefined;
      return {
        title: `${name} is drained`,
        message: message.replace(`${name} is drained: `, ""),
        facts: [leads && pauseFact(election), election && ["New leader", election.to]],
        term: election?.term,
      };
    },
  };
}

/** Cancels a drain. */
export function undrain(name) {
  return {
    label: "Undrain",
    title: `Undrain ${name}`,
    plan: async () => ({
      steps: [`${name} can become the leader again.`, "Leadership does not move now."],
    }),
    async run() {
      const { message } = await change("DELETE", memberPath(name, "drain"));
      return { title: `${name} is no longer drained`, message };
    },
  };
}
