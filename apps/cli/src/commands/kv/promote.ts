/** The command `kv promote`. */
import {
  CHANGE_SECRETS_MAX,
  type ChangedSecret,
  changeBody,
  noteOf,
  type Offer,
  replaces,
} from "@strongroom/workflows/promote";
import type { AppliedSecret } from "@strongroom/workflows/responses";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { HeldError } from "../../http/held-request.ts";
import { MOUNT_FLAG, nameOf } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Terminal } from "../../input/terminal.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { escapedTable, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { requireChangeable } from "./change-check.ts";
import { chosenByFlags, decide, requireTarget, unseenText, type Wishes } from "./promotion-choice.ts";
import { changeOf, type Plan, readPlan, requireSameSources } from "./promotion-plan.ts";

const TOO_MANY = `One change takes at most ${CHANGE_SECRETS_MAX} secrets. Promote the subfolders one by one.`;

type Outcome =
  | { readonly state: "planned" | "unchanged" }
  | { readonly state: "applied"; readonly secrets: readonly AppliedSecret[] }
  | { readonly state: "held"; readonly request_id: string; readonly needs: string };

export const kvPromote: Command = defineApiCommand({
  usage: "[options] FROM TO",
  description: `Brings the keys that you name from one secret to another, or from one folder to another. It lists the keys that TO lacks or has with another value, shows no value, and removes no key. At a terminal it asks for each key. A script gives -yes, with -key or -missing.

A key is not missing if its secret in TO is deleted, or if another secret of that folder sets the same variable for \`run\`.

The chosen keys are saved as one change, all or none. If someone has changed one of them in TO meanwhile, nothing is saved. In a protected folder the change waits, and the last approval applies it. The token must be allowed to read FROM, and TO needs versions. A proposer of TO cannot compare values, so each key that TO has is listed as hidden.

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
      help: "Promote this key, also if that replaces a value. SECRET is a name below the folders. Can be repeated.",
    },
    missing: {
      kind: "switch",
      help: "Promote all keys that TO is missing, also those that its programs inherit with `run -override`.",
    },
    create: { kind: "switch", help: "Create TO if it does not exist." },
    force: {
      kind: "switch",
      help: "Promote a named key although its secret is deleted, or another secret sets its variable.",
    },
    plan: { kind: "switch", help: "Show what would be promoted, and change nothing." },
    yes: { kind: "switch", help: "Do not ask. It chooses no key. Required without a terminal." },
  },
  async run(context, { readConnection, flags, format, positional: [from = "", to = ""] }) {
    const { terminal } = context;
    const connection = readConnection();
    // Only the change may wait for an approval.
    const reader = new ServerApi({ ...connection, approval: undefined, isBulk: true });
    const plan = await readPlan(reader, { from, to, mount: flags.mount });
    let chosen = chosenByFlags(plan, flags);
    requireOneChange(chosen);
    for (const warning of warningsOf(plan, flags)) reader.warn(warning);
    const asks = !flags.yes && !flags.plan && terminal.ask !== undefined;
    const text = planText(plan, flags.key.length > 0 || flags.missing ? chosen : undefined);
    if (format === "table") terminal.out(text);
    else if (asks) terminal.error(text);
    if (!flags.plan) chosen = await decide(terminal, plan, { wishes: flags, chosen });
    else if (chosen.length > 0) requireTarget(terminal, plan, flags);

    const report = async (outcome: Outcome, summary: string): Promise<number> => {
      await print(context, format, { body: { ...planBody(plan, chosen), ...outcome }, table: () => summary });
      return outcome.state === "held" ? EXIT.held : EXIT.ok;
    };
    requireOneChange(chosen);
    if (flags.plan && chosen.length > 0)
      await requireChangeable(reader, "sys/change-plan", changeBody(changeOf(plan, chosen)));
    if (flags.plan) return report({ state: "planned" }, "");
    if (chosen.length === 0)
      return report({ state: "unchanged" }, plan.offers.length > 0 ? "Nothing was changed.\n" : "");
    if (asks) await requireSameSources(reader, plan, chosen);
    try {
      const secrets = await send(connection, changeOf(plan, chosen), asks ? terminal : undefined);
      for (const { name, warnings = [] } of secrets) for (const each of warnings) reader.warn(`${name}: ${each}`);
      const versions = secrets.map(({ name, version }) => [name, String(version)]);
      const done = `Success! Promoted ${chosen.length} ${chosen.length === 1 ? "key" : "keys"}.`;
      return await report({ state: "applied", secrets }, `${done}\n\n${escapedTable(["Secret", "Version"], versions)}`);
    } catch (error) {
      if (!(error instanceof HeldError)) throw explained(error);
      const { id, needs } = error.held;
      return report({ state: "held", request_id: id, needs }, `${error.message}\n`);
    }
  },
});

function fitsOneChange(offers: readonly Offer[]): boolean {
  return new Set(offers.map(({ name }) => name)).size <= CHANGE_SECRETS_MAX;
}

/** Throws `LocalError`. */
function requireOneChange(chosen: readonly Offer[]): void {
  if (!fitsOneChange(chosen)) throw new LocalError(TOO_MANY);
}

function warningsOf(plan: Plan, { create, key, missing }: Wishes): readonly string[] {
  const to = nameOf(plan.to);
  return [
    key.length === 0 &&
      !missing &&
      !fitsOneChange(plan.offers) &&
      `Not all of these keys can be promoted at once. ${TOO_MANY}`,
    plan.isNew && !create && `${to} does not exist yet.`,
    plan.areFolders && plan.unseen.length > 0 && unseenText(plan),
    !plan.knowsReferences && `Your token may not read the references of ${to}, so a key there may follow one.`,
  ].filter((text) => text !== false);
}

/** `chosen` is undefined while the keys are yet to be chosen. */
function planText({ from, to, offers, targets }: Plan, chosen: readonly Offer[] | undefined): string {
  if (offers.length === 0) return `${nameOf(to)} has all keys of ${nameOf(from)}, with the same values.\n`;
  const picked = new Set(chosen);
  const hasNotes = offers.some((offer) => noteOf(offer) !== "");
  const rows = offers.map((offer) => {
    const { name, key, state } = offer;
    const isNew = state !== "deleted" && targets.get(name)?.state === "missing";
    const action = picked.has(offer) ? (replaces(offer) ? "replace" : "add") : "skip";
    const secret = nameOf(to) + name + (isNew ? " (new)" : "");
    return [secret, key, state, ...(chosen ? [action] : []), ...(hasNotes ? [noteOf(offer)] : [])];
  });
  const header = ["Secret", "Key", "State", ...(chosen ? ["Action"] : []), ...(hasNotes ? ["Note"] : [])];
  return `${escapedTable(header, rows)}\n`;
}

function planBody({ from, to, offers }: Plan, chosen: readonly Offer[]): object {
  const picked = new Set(chosen);
  const keys = offers.map((offer) => ({
    secret: nameOf(to) + offer.name,
    key: offer.key,
    kind: replaces(offer) ? "changed" : "added",
    state: offer.state,
    chosen: picked.has(offer),
    ...(offer.state === "elsewhere" && { set_by: offer.holder }),
    ...(offer.follows.to !== undefined && { follows: offer.follows.to }),
    ...(offer.follows.from !== undefined && { source_follows: offer.follows.from }),
  }));
  return { from: nameOf(from), to: nameOf(to), keys };
}

/** Sends the change. If it needs approval and has no reason, it asks `terminal` for one. Throws `HeldError` if it waits. */
async function send(
  connection: Connection,
  secrets: readonly ChangedSecret[],
  terminal: Terminal | undefined,
): Promise<readonly AppliedSecret[]> {
  try {
    const { data } = await new ServerApi(connection).post("sys/change", changeBody(secrets));
    return data?.["secrets"] as readonly AppliedSecret[];
  } catch (error) {
    const isGated = error instanceof RemoteError && error.refusal?.subcode === "approval_required";
    if (!isGated || terminal?.ask === undefined) throw error;
    const reason = (await terminal.ask("This change needs approval. Reason for the approvers: "))?.trim();
    if (!reason) throw new LocalError("Nothing was changed, because a request for approval needs a reason.");
    return send({ ...connection, approval: { reason, waits: false, say: () => {} } }, secrets, undefined);
  }
}

/** Adds the next step to a conflict. */
function explained(error: unknown): unknown {
  if (!(error instanceof RemoteError) || error.refusal?.subcode !== "change_conflict") return error;
  return new RemoteError(`${error.message}\n\nRepeat the command to compare again.`, error.status, { cause: error });
}
