// The actions that promote a member. See dialog.js for the shape of an action.

import { formatDuration } from "../../lib/format.js";
import { change, formatLag, inspect, memberPath } from "./members.js";

const promote = (body) => change("POST", "/v1/replication/promote", body);

/** Makes a replica the primary. */
export function promoteReplica(name) {
  return {
    label: "Promote",
    title: `Promote ${name} to primary`,
    async plan() {
      const reply = await promote({ node: name, dry_run: true });
      const { from, message } = reply;
      const safe = !reply.data_loss_possible;
      const [action, ...consequences] = message.split(". ");
      const previous = from !== name && from;
      return {
        // Consent to a loss applies only to the loss that was shown. Without that consent, the
        // server itself refuses a promotion that has become unsafe.
        basis: safe ? undefined : message,
        steps: [
          action,
          ...(safe ? consequences : []),
          previous &&
            (safe
              ? `${previous} becomes a replica, now or when it rejoins.`
              : `If ${previous} rejoins with its data, it saves the lost writes so that you can replay them.`),
        ],
        loss: !safe && { message: consequences.join(". "), confirmation: name },
      };
    },
    async run({ loss }) {
      const reply = await promote({ node: name, accept_loss: Boolean(loss) });
      const { to, message } = reply;
      return {
        tone: reply.data_loss_possible || to !== name ? "warning" : "ok",
        title: to === name ? `${name} was promoted` : `${to} was promoted instead of ${name}`,
        message,
      };
    },
  };
}

/** Makes a learner a voter. */
export function promoteLearner(name) {
  return {
    label: "Promote",
    title: `Promote ${name} to voter`,
    async plan() {
      const { status, node } = await inspect(name);
      if (node.voter) return { blocker: `${name} is already a voter.` };
      const voters = status.nodes.filter((it) => it.voter).length;
      const majority = (count) => Math.floor(count / 2) + 1;
      return {
        steps: [
          `${name} becomes a voter as soon as it has caught up with the leader.`,
          "If that takes more than a minute, it remains a learner.",
        ],
        facts: [
          [`Lag of ${name}`, formatLag(node)],
          ["Voters", `${voters} → ${voters + 1}`],
          ["Majority", `${majority(voters)} → ${majority(voters + 1)}`],
        ],
        warnings:
          voters % 2 === 1
            ? [`${voters + 1} voters tolerate no more failures than ${voters}.`]
            : [],
        blocker: !status.leader && "The cluster has no leader to change its membership.",
      };
    },
    async run() {
      const { voters, duration_ms: durationMs } = await change(
        "POST",
        memberPath(name, "promote"),
        {},
      );
      return {
        title: `${name} is now a voter`,
        facts: [
          ["Voters", voters.join(", ")],
          ["Duration", formatDuration(durationMs)],
        ],
      };
    },
  };
}
