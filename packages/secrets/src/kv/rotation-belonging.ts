/** A rotation or a due date moves with its secret, and keeps its schedule and the owner of its webhook. */
import { formatDuration, type MoveFinding } from "@strongroom/logical";
import { asOwner, type Belonging, denialOf, type Move, type Renaming } from "./belonging.ts";
import { requireCapability, touch } from "./capabilities.ts";
import { mandateIn } from "./ownership.ts";
import { requireWebhookAccess, requireWrite, whyStopped } from "./rotation-access.ts";
import { ROTATIONS, type RotationRow } from "./rotation-row.ts";

export const ROTATION_BELONGING: Belonging = {
  rows: [ROTATIONS.folder],
  async planMove(move) {
    const { context, target } = move;
    const { storage } = context;
    const moving: (Renaming & { readonly row: RotationRow })[] = [];
    const findings: MoveFinding[] = [];
    for (const [name, key] of move.names) {
      await storage.pacer.step();
      const row = ROTATIONS.read(storage, name);
      if (row === undefined) continue;
      moving.push({ name, key, row });
      findings.push(judge(move, { name, key }, row));
    }
    return {
      findings,
      async apply() {
        for (const { name, key, row } of moving) {
          ROTATIONS.delete(storage, name);
          ROTATIONS.write(target.storage, key, row);
          await storage.pacer.step();
        }
      },
    };
  },
  approval: {
    describe(storage, name) {
      const row = ROTATIONS.read(storage, name);
      if (row === undefined) return undefined;
      const period = formatDuration(row.periodSeconds);
      if (row.key === "") return `a due date after ${period}`;
      const policy = row.passwordPolicy && ` by the password policy ${row.passwordPolicy}`;
      return `a rotation of the key ${JSON.stringify(row.key)} every ${period}${policy}`;
    },
    touches: (mount, name) => ["rotation", "data"].map((section) => touch(mount, "update", section, name)),
  },
  remove({ storage }, name) {
    if (storage.get(ROTATIONS.path(name)) !== undefined) ROTATIONS.delete(storage, name);
  },
  planRestore: (_context, deleted, name) => () => {
    deleted.putBack((path) => path === ROTATIONS.path(name));
    return [];
  },
  inTrash: {
    path: (name) => ROTATIONS.path(name),
    isRemoved: true,
    obstacle: (move, deleted, { name, key }) => whyDenied(move, key, ROTATIONS.require(deleted, name)),
  },
};

function judge(move: Move, { name, key }: Renaming, row: RotationRow): MoveFinding {
  const { context, target } = move;
  const finding = (outcome: MoveFinding["outcome"], rest: string): MoveFinding => ({
    kind: "rotation",
    outcome,
    text: `The ${row.key === "" ? "due date" : "rotation"} of ${context.mount.path}${name} ${rest}.`,
  });
  const denial = whyDenied(move, key, row);
  if (denial !== undefined) return finding("denied", `cannot move: ${denial}`);
  if (row.pending !== undefined) return finding("refused", "is under way: complete that rotation first");
  if (row.webhook === undefined) return finding("moves", "moves along");
  const owner = mandateIn(context, row.webhook.delegation);
  const stopped = whyStopped(owner, context.mount, name) === undefined && whyStopped(owner, target.mount, key);
  return stopped
    ? finding(
        "refused",
        "would stop, since the owner of its webhook may not read and write the new path: grant that, or adopt it first",
      )
    : finding("moves", "moves along. The calls of its webhook then name the new path");
}

/** Returns the reason why the client could not set this rotation at the destination. */
function whyDenied(
  { context: { others }, target: { mount } }: Move,
  key: string,
  row: RotationRow,
): string | undefined {
  const denial = denialOf(() => {
    requireCapability(others, "update", { folder: `${mount.path}rotation/`, name: key, shownAs: key });
    requireWrite({ mount, others }, key);
    if (row.webhook !== undefined) requireWebhookAccess({ mount, others }, key);
  });
  if (denial !== undefined || row.webhook === undefined) return denial;
  return (
    whyStopped(asOwner(others), mount, key) && "a webhook needs a token that writes the secret without an approval"
  );
}
