/** `rotate/<path>`: rotates a secret now. */
import {
  definePath,
  formatTimestamp,
  type LogicalResponse,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  type RowReader,
  randomPassword,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { mandateIn } from "./ownership.ts";
import { rotateSecret, storeValue } from "./rotate-secret.ts";
import { requireWrite, whyStopped } from "./rotation-access.ts";
import { dueMsOf, ROTATIONS, type RotationRow } from "./rotation-row.ts";
import { PATH_FIELD, secretKey } from "./secret-key.ts";

export const pathRotate: PathDefinition = definePath({
  pattern: "rotate/*path",
  // It reaches another system only through a webhook, which a test copy never calls.
  effect: { class: "rotation", also: "data/*path", asksPolicies: true, isLocal: true },
  fields: { path: PATH_FIELD },
  comparison: {
    action: (given) => ({ verb: "Rotate", name: given.get("path") ?? "" }),
    secrets({ storage, mount }, given) {
      const key = ROTATIONS.read(storage, secretKey(given))?.key;
      return [{ path: `${mount.path}data/${secretKey(given)}`, kind: "changed", ...(key !== undefined && { key }) }];
    },
    source({ storage }, given) {
      const row = ROTATIONS.read(storage, secretKey(given));
      return [row?.key, row?.passwordPolicy, row?.webhook?.url, row?.webhook?.caCert];
    },
  },
  operations: {
    update: {
      summary: "Give the secret's key a new value now.",
      longestMs: OUTSIDE_LIMIT_MS,
      handler(context, _request, given) {
        const name = secretKey(given);
        requireWrite(context, name);
        const before = requireRotation(context.storage, name);
        if (before.webhook !== undefined && context.isRehearsal?.())
          throw refused("a move is open, so no webhook is called until an operator runs `strongroom cut-over`");
        if (context.runsInApproval) return rotateApproved(context, name, before);
        return {
          kind: "effect",
          async run(work) {
            const steps = { ...work, ...present(work.delegated, "a core runs the rotation") };
            // A rotation that another request completes meanwhile counts.
            await rotateSecret(steps, name, ({ version }) => version === before.version, context.client);
            return rotated(await work.read((storage) => requireRotation(storage, name)));
          },
        };
      },
    },
  },
  synopsis: "Rotates a secret without waiting for the end of its period.",
  description:
    "The secret needs a rotation with a key, and the token needs update or patch on data/. The response has the " +
    "number of the new version, not its value. The next rotation follows a whole period later.",
});

/** A webhook cannot be called in a transaction, so the job does that. It outlasts this node. */
function rotateApproved(context: RequestContext, name: string, row: RotationRow): LogicalResponse {
  const { storage, entropy, generatePassword } = context;
  if (row.webhook === undefined) {
    const policy = row.passwordPolicy;
    const value = policy === "" ? randomPassword(entropy) : present(generatePassword, "a request rotates")(policy);
    storeValue(context, name, row, value);
    return rotated(requireRotation(storage, name));
  }
  const stopped = whyStopped(mandateIn(context, row.webhook.delegation), context.mount, name);
  if (stopped !== undefined) throw refused(`the rotation's webhook is stopped: ${stopped}`);
  ROTATIONS.write(storage, name, { ...row, isRequested: true });
  const warnings = [
    `The rotation has begun. It writes a version once its webhook accepts the value: see rotation/${name}.`,
  ];
  return { kind: "data", status: 202, data: { due_time: formatTimestamp(context.nowMs) }, warnings };
}

function rotated(row: RotationRow): Extract<LogicalResponse, { readonly kind: "data" }> {
  return { kind: "data", data: { due_time: formatTimestamp(dueMsOf(row, undefined)), version: row.version } };
}

function requireRotation(storage: RowReader, name: string): RotationRow {
  const row = ROTATIONS.read(storage, name);
  if (row === undefined) throw refused("the secret has no rotation: set one with a period and a key");
  if (row.key === "") throw refused("the secret has a due date but no key to rotate: write a new version");
  return row;
}
