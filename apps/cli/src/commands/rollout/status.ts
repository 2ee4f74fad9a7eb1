import { FORMAT_FLAG } from "../../output/format.ts";
import { display, escapedTable, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { seconds } from "../consumers/consumers-text.ts";
import { type Group, readGroups } from "./groups.ts";

export const rolloutStatus: Command = defineApiCommand({
  usage: "[options] [GROUP]",
  description: `Shows the groups whose instances restart or reload in turn, and the instances that have a turn. A failed turn stops its group, and an overdue one keeps its place. To see which instances still have the old value, use "strongroom consumers PATH".

  strongroom rollout status web`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional: [name] }) {
    const { body, groups } = await readGroups(connect(), name);
    return print(context, format, { body, table: () => textOf(groups) });
  },
});

function textOf(groups: readonly Group[]): string {
  if (groups.length === 0) return "No instance has joined a group in this namespace.\n";
  const shown = (row: readonly string[]): string[] => row.map((cell) => display(cell));
  const summary = groups.map(({ group, state, identity, identity_id: id, last_turn: last }) =>
    shown([group, state, identity, id, last === null ? "none" : seconds(last.finished)]),
  );
  const turns = groups.flatMap(({ group, turns: each }) =>
    each.map(({ consumer, state, started, reason }) => shown([group, consumer, state, seconds(started), reason])),
  );
  const changes = groups.flatMap(({ group, state, changes: each }) =>
    (state === "idle" ? [] : each).map(({ path, healthy_version: healthy, tried_version: tried, obstacle }) =>
      shown([group, path, String(tried), obstacle === "" ? String(healthy) : `${healthy}, which ${obstacle}`]),
    ),
  );
  const members = groups.flatMap(({ group, state, added, removed }) => {
    const rows = [...added.map((path) => [group, path, "added"]), ...removed.map((path) => [group, path, "deleted"])];
    return state === "idle" ? [] : rows.map(shown);
  });
  return [
    escapedTable(["Group", "State", "Identity", "Identity ID", "Last Healthy Turn"], summary),
    ...(turns.length === 0 ? [] : [escapedTable(["Group", "Instance", "Turn", "Started", "Reason"], turns)]),
    ...(changes.length === 0
      ? []
      : [escapedTable(["Group", "Secret", "New Version", "Last Healthy Version"], changes)]),
    ...(members.length === 0 ? [] : [escapedTable(["Group", "Secret", "Change of Its Folder"], members)]),
  ].join("\n");
}
