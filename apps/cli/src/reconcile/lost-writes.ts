/** Sorts the writes that a restore has undone, and that cannot be repeated, by what is at stake. */
import { type BackendEntry, CATALOGUE, routeOf } from "@strongroom/catalogue";
import type { EffectClass, Operation, StaticEffect } from "@strongroom/logical";
import {
  hasSucceeded,
  isTransfer,
  isWrite,
  type Place,
  placeOf,
  type RequestRecord,
  type Task,
} from "./recorded-request.ts";

/** The kinds of tasks, the most urgent first. */
const KINDS = ["revocation", "withdrawn", "access", "password", "key", "no records", "credential", "deletion", "write"];
const NAMED_MAX = 20;
export const COUNTED_MAX = 1000;
export const MAY_HAVE_JOINED =
  "A node may have joined. If the files lack its records, reconcile again with them, or withdraw by hand what they may show";

export type Renamable = NonNullable<StaticEffect["renames"]>;

export interface LostWrite extends Task {
  /** A read of the path shows whether the deletion is still to be repeated. */
  readonly isCheckable: boolean;
  /** The write has replaced a stored value. */
  readonly isSecret: boolean;
  /** It decides what later writes of secrets do, as their retention and references do. */
  readonly isSetting: boolean;
  /** The path of the role, key or settings that it has changed or deleted in an engine. These decide what clients get. */
  readonly restricted?: string | undefined;
  /** Its client has become the owner of a link, a webhook or a reference. */
  readonly hasOwner: boolean;
  /** The clocks of two nodes cannot show whether the deletion by one has followed the write by the other. */
  readonly mayBeRewritten?: boolean;
  /** The number of the lost move that this write must precede. */
  readonly nextMove?: number;
  /** The time of the first change of access that the task stands for. */
  readonly firstTime?: string | undefined;
  /** The display name of the client, or empty. */
  readonly client: string;
  /** The node whose clock gave the time. */
  readonly node?: string;
  readonly renames: readonly Renamable[];
  readonly namedBy: readonly Renamable[];
}

type Loss = readonly [kind: string, remedy: string];

const LOST: Loss = ["write", "The write is lost: make it again"];
const CHANGED: Loss = ["write", "The change is lost, and may have removed a setting: make it again"];
const BACK: Loss = ["deletion", "It is back: delete it again"];
const LEASED: Loss = ["credential", "Its credentials have no lease here: remove them in their system"];
const UNLISTED: Loss = [
  "withdrawn",
  "Its certificates are valid again if their leases were revoked: write the entries of the old cluster's last CRL to `certs/import`, or revoke the issuer",
];
const REOPENED: Loss = ["withdrawn", "What it has closed is open again: repeat the request"];
const MOVED: Loss = ["access", "The move or copy is lost, and later tasks can name the new path: make it again"];
const RENEWED: Loss = ["access", "A renewal may have shortened another client's token: give it that end again"];
const TIMED = ". It was limited in time: keep its end, or withdraw that access if the end has passed";
const BY_VERSION = "Repeat it only for versions with the values that it meant: those since the backup have new numbers";
const FOLLOWED =
  "Its reference waits during a hold. Use `kv patch` to repeat any write by hand, and to give it the values that it had taken by then. Leave the reference alone: setting it would make you its owner";
const OWNED =
  "The change is lost, and may have removed a setting or a reference. Let the same client make it again, since a link, webhook or reference runs with its last writer's access. If that client has left or lost that access, repeat it yourself, and then stop it with `sys/standing/stop`";
const UNKNOWN: Loss = ["access", "This command does not know what the request does: see whether to repeat it"];

/** Undefined if nothing is to be done. A revocation that has ended anything is repeated, and does not get here. */
const LOSSES: Readonly<Record<EffectClass | NonNullable<StaticEffect["loss"]>, Loss | undefined>> = {
  none: undefined,
  session: undefined,
  revocation: undefined,
  lock: REOPENED,
  end: ["withdrawn", "A credential that was used up, deactivated or replaced may work again: revoke it"],
  access: ["access", "The change may have withdrawn access: make it again"],
  import: ["withdrawn", "What an import has ended works again: repeat `strongroom import -complete -delete`"],
  node: ["access", MAY_HAVE_JOINED],
  password: [
    "access",
    "The old password works again, and so do the logins that ended with it: have each person run `strongroom password change -end-other-logins`",
  ],
  "root-rotation": ["password", "The stored credential is dead: replace it in that system and in the engine"],
  rotation: ["password", "Clients get a dead password or a replaced value: rotate it again"],
  mark: ["password", "The secret is no longer due: mark it again, or replace its value"],
  certificate: ["credential", "Its certificates are valid, but not stored here: a revocation needs their files"],
  deletion: BACK,
  credential: ["write", "Its credentials are unknown here: issue new ones"],
  owner: LOST,
  key: LOST,
  secret: LOST,
  setting: LOST,
};

/** Returns the task for a request that has changed something, or has given out a credential of another system. */
export function lostWriteOf(record: RequestRecord, hasRevoked = false): LostWrite | undefined {
  const place = placeOf(record);
  const hasLease = record.response?.secret?.lease_id !== undefined;
  if (!hasLease && !isWrite(record)) return undefined;
  const operation = record.request?.operation === "recover" ? "update" : (record.request?.operation as Operation);
  const deletes = operation === "delete";
  const effects = record.shortened ? [] : effectsOf(place, operation);
  const classes = effects.map((effect) => effect.loss ?? effect.class ?? "none");
  const object = record.ended?.kind === "object" ? place.mount + record.ended.name : undefined;
  if (object !== undefined) classes.push("end");
  const losses = classes.map((each) => lossOf(each, deletes, hasLease)).filter((each) => each !== undefined);
  if (hasRevoked || (classes.includes("revocation") && !hasSucceeded(record))) losses.push(REOPENED);
  if (record.request?.data?.["increment"] && /^auth\/token\/renew(?!-self)/.test(place.path)) losses.push(RENEWED);
  const hasOwner = classes.includes("owner");
  const isSetting = hasOwner || (place.type === "kv" && classes.includes("setting"));
  if (isSetting) losses.unshift(CHANGED);
  if (isTransfer(record) && !record.shortened) losses.push(MOVED);
  const [loss] = classes.length === 0 ? [hasLease ? LEASED : UNKNOWN] : losses.toSorted(([a], [b]) => byUrgency(a, b));
  if (loss === undefined) return undefined;
  const client = record.auth?.display_name ?? "";
  const doubt = hasSucceeded(record) ? "" : " (its outcome is unknown)";
  return {
    kind: loss[0],
    path: object ?? place.namespace + place.path,
    time: record.time,
    remedy: `${remedyOf(loss, record, hasOwner)}${client ? `. Last by ${client}` : ""}${doubt}`,
    client,
    // The deletion of a stored value may only have hidden one version of it.
    isCheckable: deletes && classes.some((each) => each !== "secret" && each !== "none"),
    isSecret: classes.includes("secret"),
    isSetting,
    restricted: restrictedBy(place, effects),
    hasOwner,
    renames: effects.flatMap(({ renames }) => renames ?? []),
    namedBy: effects.flatMap(({ namedBy = [] }) => namedBy),
  };
}

/** A route such as `keys/NAME/config` changes the object above it. */
function restrictedBy({ namespace, path, type }: Place, effects: readonly StaticEffect[]): string | undefined {
  const effect = effects.find((each) => ["setting", "deletion"].includes(each.loss ?? each.class ?? ""));
  if (effect === undefined || type === "system" || type === "kv") return undefined;
  return namespace + (effect.also ? path.replace(/\/[^/]*$/, "") : path);
}

function remedyOf([kind, remedy]: Loss, { request, auth }: RequestRecord, hasOwner: boolean): string {
  if (hasOwner && kind === "write") return OWNED;
  if (auth?.display_name === "reference") return FOLLOWED;
  const { ttl, expiration, versions } = request?.data ?? {};
  if (versions && (kind === "deletion" || request?.path?.includes("/undelete/"))) return BY_VERSION;
  return kind === "access" && (ttl || expiration) ? remedy + TIMED : remedy;
}

/** The revocations are repeated before any task, so they miss the standing access that a task sets up. */
export function lostStops(
  writes: readonly LostWrite[],
  revocations: readonly Pick<LostWrite, "path" | "time" | "node">[],
  skewMs: number,
): LostWrite[] {
  const stops = new Map<string, LostWrite>();
  for (const write of writes.filter(({ hasOwner, isCheckable }) => hasOwner && !isCheckable).sort(inOrder)) {
    const earliest = new Date(Date.parse(write.time) - skewMs).toISOString();
    const later = revocations.filter(({ time, node }) => time >= (node === write.node ? write.time : earliest));
    if (later.length === 0) continue;
    const [time = write.time] = later.flatMap((each) => (each.time >= write.time ? each.time : [])).sort();
    const paths = [...new Set(later.map(({ path }) => path))];
    const named = paths.slice(0, 5).join(", ") + (paths.length > 5 ? ", and others in the records" : "");
    const remedy = `If \`sys/standing\` lists it, stop it, unless you know that its owner was spared by these later revocations: ${named}. It was written by ${write.client}`;
    const path = `sys/standing/stop/${write.path}`;
    stops.set(time + path, { ...write, path, time, firstTime: time, remedy, isSecret: false });
  }
  return [...stops.values()];
}

/** A record does not show the options of its mount, so each variant of its type gives an effect. */
function effectsOf({ path, type, inMount }: Place, operation: Operation): readonly StaticEffect[] {
  const system = CATALOGUE.find((each) => each.category === "system" && path.startsWith(each.type));
  const category = path.startsWith("auth/") ? "auth" : "secret";
  const isOfType = (each: BackendEntry): boolean => each.type === type || each.aliases?.includes(type) === true;
  const backends = system ? [system] : CATALOGUE.filter((each) => each.category === category && isOfType(each));
  return backends.flatMap((backend): StaticEffect | [] => {
    const route = routeOf(backend, system ? path.slice(system.type.length) : inMount);
    if (!route?.operations.includes(operation)) return [];
    const effect = route.effects?.[operation] ?? { class: "none" };
    // A key that its first use has created gets a task of its own. To repeat that use would make another key.
    if (operation === "create" && effect.class === "key" && effect.also) return { class: "session" };
    const inMountRenames = backend.routes.flatMap(({ effects }) => effects?.update?.renames ?? []);
    return system ? effect : { ...effect, namedBy: ["mount", ...inMountRenames, ...(effect.namedBy ?? [])] };
  });
}

function lossOf(effect: keyof typeof LOSSES, deletes: boolean, hasLease: boolean): Loss | undefined {
  const loss = LOSSES[effect];
  if (loss === undefined) return undefined;
  if (hasLease) return effect === "certificate" ? UNLISTED : LEASED;
  if (!deletes) return loss;
  return effect === "access" ? ["withdrawn", BACK[1]] : BACK;
}

/** Changes of access keep their order, as in the server's list. So do other writes, since a deletion may follow a copy. */
export function inOrder(a: Task, b: Task): number {
  const stage = ({ kind }: Task): string => ({ access: "withdrawn", write: "deletion" })[kind] ?? kind;
  return byUrgency(stage(a), stage(b)) || a.time.localeCompare(b.time) || byUrgency(a.kind, b.kind);
}

function byUrgency(kind: string, other: string): number {
  return KINDS.indexOf(kind) - KINDS.indexOf(other);
}

/** One path can stand for many objects, as `identity/password` does, and a patch keeps the other keys. So a task accounts for each request. */
export function othersText(changes: readonly LostWrite[]): string {
  if (changes.length < 2) return "";
  const names = [...new Set(changes.map(({ client }) => client))].filter((name) => name !== "");
  const more = names.length > NAMED_MAX ? ", and others that `strongroom audit search FILES` lists" : "";
  return `. The records have ${changes.length}${changes.length > COUNTED_MAX ? " or more" : ""} such requests${names.length === 0 ? "" : `, by ${names.slice(0, NAMED_MAX).join(", ")}${more}`}`;
}
