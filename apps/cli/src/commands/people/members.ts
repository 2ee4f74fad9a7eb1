/** The commands `group add`, `group remove` and `group list`. */
import {
  addMembers,
  listMembers,
  named,
  type Removal,
  readsBy,
  remainingWays,
  removeMembers,
} from "@strongroom/workflows/shares";
import { defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { workflowApi } from "../../http/workflow-api.ts";
import { durationFlagMs } from "../../input/duration-flag.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { escapedTable, print, printKeys } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { MARK_DUE_FLAG, markingOf, reportKnown, waysText } from "../common/ended-access.ts";
import { exitCodeOfCheck, explained, linesOf } from "../common/shared-folder.ts";

const YEAR_MS = 366 * 86_400_000;
const GROUP_AND_NAMES = { min: 2, max: 101 };

export const groupAdd: Command = defineApiCommand({
  usage: "[options] GROUP NAME…",
  description: `Adds people or groups to a group, and keeps its other members. It adds all of them or none, and can be repeated. If a person and a group have the same NAME, give person:NAME or group:NAME.

  strongroom group add developers ann bob
  strongroom group add -for=8h on-call ann`,
  flags: {
    ...FORMAT_FLAG,
    for: { kind: "string", value: "DURATION", help: "End the membership after this time, such as 8h." },
  },
  positional: GROUP_AND_NAMES,
  async run(context, { connect, flags, format, positional: [group = "", ...names] }) {
    const forMs =
      flags.for === undefined ? undefined : durationFlagMs("for", flags.for, { minMs: 1000, maxMs: YEAR_MS });
    const api = workflowApi(connect(), "", { holdsWrites: true });
    const added = await explained(addMembers(api, group, { names, ttl: forMs && Math.floor(forMs / 1000) }));
    const until = added.end === "" ? "" : ` until ${withoutFraction(added.end)}`;
    const lines = added.members.map((member) =>
      member.changed
        ? `Success! Added ${named(member)} to ${added.group}${until}.`
        : `No change: ${named(member)} is in ${added.group} already.`,
    );
    return print(context, format, { body: { data: { ...added } }, table: () => linesOf(lines) });
  },
});

export const groupRemove: Command = defineCommand({
  usage: "[options] GROUP NAME…",
  description: `Removes people or groups from a group, and keeps its other members. For each KV folder that the group reaches, it then reports what \`kv unshare\` does: the ways by which NAME still reaches the folder, and the values that NAME knows. It can be repeated.

Exit codes: 0 for "Ended", 3 for "Not ended", 1 and 2 for errors.

  strongroom group remove developers ann
  strongroom group remove -mark-due developers ann`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...MARK_DUE_FLAG },
  positional: GROUP_AND_NAMES,
  async run(context, { flags, format, positional: [group = "", ...names] }) {
    const server = new ServerApi({ ...connectionFrom(context, flags), isBulk: true });
    const removal = await explained(removeMembers(workflowApi(server, "", { holdsWrites: true }), group, names));
    const [api, prints] = [workflowApi(server, ""), format === "table"];
    // The result is printed before the checks, which may be slow or fail.
    if (prints) context.terminal.out(removalText(removal));
    const checks = [];
    for (const from of removal.members) {
      for (const folder of removal.folders) {
        // The review and the search wait for different things, so they run together. A failed search is reported after the review.
        const search = readsBy(api, folder, from);
        const [review] = await Promise.allSettled([explained(remainingWays(api, folder, from, [])), search]);
        if (review.status === "rejected") throw review.reason;
        const ways = review.value;
        if (prints) context.terminal.out(linesOf(["", `In ${folder.path}:`]) + waysText(ways, from, folder));
        const known = await reportKnown(context, { api, folder, from, search, prints, marks: markingOf(flags) });
        checks.push({ from, folder: folder.path, ...ways, ...known });
      }
    }
    const { members, unchecked } = removal;
    const data = { group: removal.group, members, checks, unchecked };
    await print(context, format, { body: { data }, table: () => linesOf(unchecked) });
    return Math.max(EXIT.ok, ...checks.map(exitCodeOfCheck));
  },
});

export const groupList: Command = defineApiCommand({
  usage: "[options] [GROUP]",
  description: `Lists the direct members of a group. Without GROUP, it lists the groups.

  strongroom group list
  strongroom group list developers`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional: [group] }) {
    if (group === undefined) {
      const { json } = await connect().call({ method: "LIST", path: "identity/group/name" }, [404]);
      return printKeys(context, format, { data: { keys: json?.data?.["keys"] ?? [] } });
    }
    const members = await explained(listMembers(workflowApi(connect(), ""), group));
    const rows = members.map(({ name, label = name, kind, state, end }) => [
      label,
      state === "disabled" ? `${kind} (disabled)` : kind,
      withoutFraction(end),
    ]);
    const table = (): string =>
      rows.length === 0 ? "The group has no members.\n" : escapedTable(["Name", "Kind", "Until"], rows);
    return print(context, format, { body: { data: { members } }, table });
  },
});

function removalText({ group, members }: Removal): string {
  return linesOf(
    members.map((member) =>
      member.changed
        ? `Success! Removed ${named(member)} from ${group}.`
        : `No change: ${named(member)} is no direct member of ${group}.`,
    ),
  );
}

function withoutFraction(time: string): string {
  return time.replace(/\.\d+/, "");
}
