/** The command `kv promote`. */
import { CHANGE_SECRETS_MAX, changeBody, kindOf } from "@strongroom/workflows/promote";
import type { AppliedSecret } from "@strongroom/workflows/responses";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { HeldError } from "../../http/held-request.ts";
import { MOUNT_FLAG } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { answerOf, confirm } from "../../input/question.ts";
import type { Terminal } from "../../input/terminal.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { escapedTable, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { keysNamed, type Plan, type PlannedKey, readPlan } from "./promotion-plan.ts";

/** The exit code of a change that waits for approval. */
const HELD = 3;

type Outcome =
  | { readonly state: "planned" | "unchanged" }
  | { readonly state: "applied"; readonly secrets: readonly AppliedSecret[] }
  | { readonly state: "held"; readonly request_id: string; readonly needs: string };

export const kvPromote: Command = defineApiCommand({
  usage: "[options] FROM TO",
  description: `Brings keys from one secret to another, or between two folders if both paths end in "/". It lists the keys that TO lacks or has with another value, shows no value, and lets you choose. By default it only adds the missing keys. It never removes one.

The chosen keys are saved as one change, all or none. If someone has changed one of them in TO meanwhile, nothing is saved. In a protected folder the change waits, and the last approval applies it. The token must be allowed to read both sides, and TO needs versions.

The exit code is 0 if the change was applied or nothing was to do, and 3 if it waits for approval.

  strongroom kv promote secret/shop/staging/ secret/shop/prod/
  strongroom kv promote -plan secret/shop/staging/env secret/shop/prod/env
  strongroom kv promote -yes -key=env#POOL -approval-reason="Release 42" \\
    secret/shop/staging/ secret/shop/prod/`,
  flags: {
    ...FORMAT_FLAG,
    ...MOUNT_FLAG,
    key: {
      kind: "list",
      value: "[SECRET#]KEY",
      help: "Promote only this key, also if that replaces a value. SECRET is a name below the folders. Can be repeated.",
    },
    plan: { kind: "switch", help: "Show what would be promoted, and change nothing." },
    yes: { kind: "switch", help: "Do not ask. Required without a terminal." },
  },
  positional: { min: 2, max: 2 },
  async run(context, { readConnection, flags, format, positional: [from = "", to = ""] }) {
    const { terminal } = context;
    const connection = readConnection();
    // Only the change may wait for an approval.
    const reader = new ServerApi({ ...connection, approval: undefined });
    const plan = await readPlan(reader, { from, to, mount: flags.mount });
    if (plan.isNewFolder) reader.warn(`The folder ${plan.to} has no secrets yet.`);
    let chosen = flags.key.length > 0 ? keysNamed(plan, flags.key) : plan.keys.filter(isMissing);
    const asks = !flags.yes && !flags.plan && (flags.key.length > 0 ? chosen : plan.keys).length > 0;
    if (format === "table") terminal.out(planText(plan, chosen));
    else if (asks) terminal.error(planText(plan, chosen));
    if (asks) chosen = await choose(terminal, plan, chosen);

    const report = async (outcome: Outcome, text: string): Promise<number> => {
      const picked = new Set(chosen);
      const keys = plan.keys.map((each) => {
        return { secret: each.secret.name, key: each.key, kind: kindOf(each), chosen: picked.has(each) };
      });
      await print(context, format, { body: { from: plan.from, to: plan.to, keys, ...outcome }, table: () => text });
      return outcome.state === "held" ? HELD : EXIT.ok;
    };
    if (flags.plan) return report({ state: "planned" }, "");
    if (chosen.length === 0)
      return report({ state: "unchanged" }, plan.keys.length > 0 ? "Nothing was changed.\n" : "");
    try {
      const secrets = await send(connection, chosen, asks ? terminal : undefined);
      for (const { name, warnings = [] } of secrets) for (const text of warnings) reader.warn(`${name}: ${text}`);
      const versions = secrets.map(({ name, version }) => [name, String(version)]);
      const text = `Success! Promoted ${chosen.length} ${chosen.length === 1 ? "key" : "keys"}.`;
      return await report({ state: "applied", secrets }, `${text}\n\n${escapedTable(["Secret", "Version"], versions)}`);
    } catch (error) {
      if (!(error instanceof HeldError)) throw explained(error);
      const { id, needs } = error.held;
      return report({ state: "held", request_id: id, needs }, `${error.message}\n`);
    }
  },
});

function isMissing({ before }: PlannedKey): boolean {
  return before === undefined;
}

function planText({ from, to, keys }: Plan, chosen: readonly PlannedKey[]): string {
  if (keys.length === 0) return `${to} has all keys of ${from}, with the same values.\n`;
  const picked = new Set(chosen);
  const rows = keys.map((each, i) => [
    String(i + 1),
    each.secret.name + (each.secret.seen === undefined ? " (new)" : ""),
    each.key,
    isMissing(each) ? "missing" : "differs",
    picked.has(each) ? (isMissing(each) ? "add" : "replace") : "skip",
  ]);
  return `${escapedTable(["#", "Secret", "Key", "State", "Action"], rows)}\n`;
}

/** Returns the keys that the user chooses. Throws `LocalError` without a terminal, or if the user declines. */
async function choose(terminal: Terminal, plan: Plan, offered: readonly PlannedKey[]): Promise<readonly PlannedKey[]> {
  if (terminal.ask === undefined) throw new LocalError("Nothing was changed. Without a terminal, confirm with -yes.");
  const picked = new Set(offered);
  const fallback = plan.keys.flatMap((each, i) => (picked.has(each) ? i + 1 : [])).join(" ");
  const question = 'Keys to promote (numbers, "all" or "none")';
  const answer = await answerOf(terminal, { given: undefined, question, fallback, asks: true });
  if (answer === "" || answer === "none") return [];
  const chosen = answer === "all" ? plan.keys : keysNumbered(plan, answer);
  const replaced = chosen.filter((each) => !isMissing(each)).map(({ key }) => JSON.stringify(key));
  if (replaced.length > 0) await confirm(terminal, { question: `Replace ${replaced.join(", ")} in ${plan.to}?` });
  return chosen;
}

function keysNumbered({ keys }: Plan, answer: string): readonly PlannedKey[] {
  const chosen = (answer.match(/[^\s,]+/g) ?? []).map((word) => {
    const key = /^\d+$/.test(word) ? keys[Number(word) - 1] : undefined;
    if (key === undefined) throw new LocalError(`Nothing was changed. Give numbers from 1 to ${keys.length}.`);
    return key;
  });
  return [...new Set(chosen)];
}

/** Sends the change. If it needs approval and has no reason, it asks `terminal` for one. Throws `HeldError` if it waits. */
async function send(
  connection: Connection,
  chosen: readonly PlannedKey[],
  terminal: Terminal | undefined,
): Promise<readonly AppliedSecret[]> {
  const secrets = [...Map.groupBy(chosen, ({ secret }) => secret)].map(([secret, changes]) => ({ ...secret, changes }));
  if (secrets.length > CHANGE_SECRETS_MAX) {
    throw new LocalError(`One change takes at most ${CHANGE_SECRETS_MAX} secrets. Promote the subfolders one by one.`);
  }
  try {
    const { data } = await new ServerApi(connection).post("sys/change", changeBody(secrets));
    return data?.["secrets"] as readonly AppliedSecret[];
  } catch (error) {
    const isGated = error instanceof RemoteError && error.refusal?.subcode === "approval_required";
    if (!isGated || terminal?.ask === undefined) throw error;
    const reason = (await terminal.ask("This change needs approval. Reason for the approvers: "))?.trim();
    if (!reason) throw new LocalError("Nothing was changed, because a request for approval needs a reason.");
    return send({ ...connection, approval: { reason, waits: false, say: () => {} } }, chosen, undefined);
  }
}

/** Adds the next step to a conflict. */
function explained(error: unknown): unknown {
  if (!(error instanceof RemoteError) || error.refusal?.subcode !== "change_conflict") return error;
  return new RemoteError(`${error.message}\n\nRepeat the command to compare again.`, error.status, { cause: error });
}
