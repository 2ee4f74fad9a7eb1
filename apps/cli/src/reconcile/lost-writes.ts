/** Describes a write that a restore has undone, and that cannot be repeated because its record hides the values. */
import type { EffectClass } from "@strongroom/logical";
import { hasSucceeded, isWrite, placeOf, type RequestRecord, type Task } from "./recorded-request.ts";
import type { RecordedRoute } from "./recorded-route.ts";
import { isRepeatable } from "./revocations.ts";

type Loss = Pick<Task, "kind" | "remedy">;

const WRITE: Loss = { kind: "write", remedy: "Repeat it if you still need it" };
const DELETION: Loss = { kind: "deletion", remedy: "What it has deleted may be back: delete it again" };
const WITHDRAWAL: Loss = { kind: "withdrawn", remedy: "What it has ended may work again: end it again" };
const LEASE: Loss = { kind: "credential", remedy: "Its credential has no lease here: remove it in its system" };
const LEASED_CERTIFICATE: Loss = {
  kind: "withdrawn",
  remedy:
    "If its lease was revoked, its certificate is valid again: write that entry of the last CRL to `certs/import`",
};
const UNKNOWN: Loss = { kind: "access", remedy: "This command does not know what it does: see whether to repeat it" };

/** The task for each class of route. Clients make up for the loss of the classes without one by themselves. */
const LOSSES: Readonly<Record<EffectClass, Loss | undefined>> = {
  none: undefined,
  session: undefined,
  setting: WRITE,
  secret: WRITE,
  key: WRITE,
  deletion: DELETION,
  access: { kind: "access", remedy: "It may have withdrawn access: repeat it" },
  lock: WITHDRAWAL,
  revocation: WITHDRAWAL,
  credential: { kind: "write", remedy: "Its credential is unknown here: issue a new one" },
  certificate: { kind: "credential", remedy: "Its certificate is not stored here: a revocation needs the file" },
  rotation: { kind: "password", remedy: "Clients get the earlier value: rotate it again" },
  "root-rotation": { kind: "password", remedy: "The stored credential is dead: replace it in that system and here" },
};

/** Returns the task for a request that has changed something, or has issued a credential of another system. */
export function lostWriteOf(record: RequestRecord, route: RecordedRoute | undefined): Task | undefined {
  const loss = lossOf(record, route);
  return loss && taskOf(record, loss);
}

/** Returns the task for a revocation that is not repeated. */
export function lostRevocationOf(record: RequestRecord): Task {
  return taskOf(record, WITHDRAWAL);
}

function lossOf(record: RequestRecord, route: RecordedRoute | undefined): Loss | undefined {
  if (record.ended?.kind === "object") return WITHDRAWAL;
  const hasLease = record.response?.secret?.lease_id !== undefined;
  if (!hasLease && !isWrite(record)) return undefined;
  if (route === undefined) return hasLease ? LEASE : UNKNOWN;
  const { class: effect = "none" } = route.effect;
  if (LOSSES[effect] === undefined) return undefined;
  if (hasLease) return effect === "certificate" ? LEASED_CERTIFICATE : LEASE;
  // The record of such a revocation names what it has ended, so this one has found nothing to end.
  if (isRepeatable(route) && hasSucceeded(record)) return undefined;
  if (record.request?.operation !== "delete" || effect === "revocation") return LOSSES[effect];
  return effect === "access" ? WITHDRAWAL : DELETION;
}

function taskOf(record: RequestRecord, { kind, remedy }: Loss): Task {
  const { time, auth, request, ended } = record;
  const { namespace, path, mount } = placeOf(record);
  const client = auth?.display_name ? ` by ${auth.display_name}` : "";
  const doubt = hasSucceeded(record) ? "" : " (its outcome is unknown)";
  return {
    kind,
    path: ended?.kind === "object" ? mount + ended.name : namespace + path,
    time,
    remedy: `Lost ${request?.operation}${client}${doubt}. ${remedy}`,
  };
}
