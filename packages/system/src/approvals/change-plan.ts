/** Compares a change with the stored secrets, and turns it into ordinary writes (ADR 114). */
import { inNamespaceAsync } from "@strongroom/core/common";
import type { BatchWrite } from "@strongroom/core/endpoint";
import { canonicalText } from "@strongroom/json";
import { parseExactly } from "@strongroom/json/exact";
import { patchBetween } from "@strongroom/json/patch";
import { denied, encodeJson, type JsonNode, type JsonValue, LogicalError, RawJson, refused } from "@strongroom/logical";
import { assert, fromUtf8, toHex, utf8 } from "@strongroom/runtime";
import { LIMITS } from "@strongroom/storage";
import { obstacleOfKeys } from "./blind-write.ts";
import { type SecretEdit, writeBody } from "./change-body.ts";
import { conflictOfRevert, isRevert, revertWrite } from "./change-revert.ts";
import { conflictOfSource, mayReadSource } from "./change-sources.ts";
import type { SeenValues } from "./request-rows.ts";
import {
  aclAt,
  mayReadSecret,
  maySeeSecretKeys,
  readSecret,
  type SecretPlace,
  type SecretScope,
  type StoredVersion,
  secretAt,
} from "./secret-place.ts";

export interface PlannedSecret {
  readonly edit: SecretEdit;
  /** Undefined if no KV engine serves the path. */
  readonly place: SecretPlace | undefined;
  readonly write: BatchWrite;
  readonly basis: Basis;
  readonly conflict: string | undefined;
}

/** What the author of a change has seen of a secret. */
type Basis =
  /** One keyed hash for each key that the change sets or removes. */
  | { readonly kind: "values"; readonly digests: readonly string[] }
  /** The author may not read the secret. No key is compared, and any later version is a conflict. */
  | { readonly kind: "unread" }
  /** The version that the author names is no longer there for her to read. */
  | { readonly kind: "lost" };

type Values = ReadonlyMap<string, JsonNode | undefined>;

const DIGEST_BYTES = 12;
/** Bounds the text of a conflict, for secrets and for the keys of each. */
const MAX_NAMED = 10;

/**
 * Plans the change for its author. A held change gives `seen`, which replaces the versions that it names. A
 * conflict must not reach the author before its writes are authorized. Throws `LogicalError` if the writes are too large.
 */
export async function planChange(
  scope: SecretScope,
  edits: readonly SecretEdit[],
  seen?: readonly SeenValues[],
): Promise<readonly PlannedSecret[]> {
  const plan: PlannedSecret[] = [];
  let bytes = 0;
  for (const [index, edit] of edits.entries()) {
    await scope.tx.pacer.step();
    const planned = await planSecret(scope, edit, seen && storedBasis(seen, index));
    plan.push(planned);
    bytes += planned.write.body.bytes().length;
    if (bytes > LIMITS.commandBytes) {
      const text = "the secrets are too large for one change: change fewer at a time";
      throw new LogicalError("value_too_large", text, { fromState: true });
    }
  }
  return plan;
}

/** Returns the reason why a held change can no longer be applied by any author. */
export async function obstacleOfChange(
  scope: SecretScope,
  edits: readonly SecretEdit[],
  seen: readonly SeenValues[],
): Promise<string | undefined> {
  const compared: Pick<PlannedSecret, "conflict">[] = [];
  for (const [index, edit] of edits.entries()) {
    await scope.tx.pacer.step();
    const place = secretAt(scope, edit.path);
    if (place === undefined) continue;
    const basis = storedBasis(seen, index);
    const obstacle = basis.kind === "unread" ? await obstacleOfEdit(scope, place, edit) : undefined;
    if (obstacle !== undefined) return obstacle;
    const current = await readSecret(place);
    const own = isRevert(edit)
      ? conflictOfRevert(scope, place, edit, current)
      : conflictOf(scope, place, edit, current, basis);
    compared.push({ conflict: own ?? (await conflictOfSource(scope, edit)) });
  }
  return conflictsOf(compared);
}

/** Returns the conflicts as the rest of a sentence after "because". */
export function conflictsOf(plan: readonly Pick<PlannedSecret, "conflict">[]): string | undefined {
  const conflicts = plan.flatMap(({ conflict }) => conflict ?? []);
  if (conflicts.length === 0) return undefined;
  return `others have written since the secrets were read: ${firstOf(conflicts).join("; ")}`;
}

/** Returns what a held change stores of its plan, which has no conflict. */
export function seenOf(plan: readonly PlannedSecret[]): readonly SeenValues[] {
  return plan.map(({ basis }) => (basis.kind === "values" ? basis.digests : null));
}

function storedBasis(seen: readonly SeenValues[], index: number): Basis {
  const digests = seen[index];
  assert(digests !== undefined, "a held change has an entry for each secret");
  return digests === null ? { kind: "unread" } : { kind: "values", digests };
}

async function planSecret(scope: SecretScope, edit: SecretEdit, held?: Basis): Promise<PlannedSecret> {
  const { path } = edit;
  const place = secretAt(scope, path);
  const refuse = (refusal: LogicalError): PlannedSecret => {
    const write = { path, operation: "update", body: writeBody(valuesOf(edit.keys), edit.version), refusal } as const;
    return { edit, place, write, basis: { kind: "unread" }, conflict: undefined };
  };
  if (!place?.hasVersions) {
    const text = "a change writes only the secrets of KV engines with versions, at paths such as secret/data/app";
    return refuse(new LogicalError("unsupported_path", text, { fromState: true }));
  }
  const current = await readSecret(place);
  if (isRevert(edit)) {
    const mayPropose = mayChangeUnread(scope, place) && needsApproval(scope, place);
    const write = revertWrite(scope, place, edit, { mayPropose, isHeld: held !== undefined });
    return { edit, place, write, basis: { kind: "unread" }, conflict: conflictOfRevert(scope, place, edit, current) };
  }
  // The outcome of a comparison tells of the stored values.
  const isBlind = (edit.version > 0 || current.version > 0) && !mayReadSecret(scope, place);
  if (isBlind && (held?.kind === "values" || !mayChangeUnread(scope, place)))
    return refuse(denied("to change a secret, its author must be able to read it without an approval"));
  if (!mayReadSource(scope, edit))
    return refuse(denied("to promote keys, their author must be able to read the source without an approval"));
  const basis = held ?? (isBlind ? { kind: "unread" } : await readBasis(scope, place, edit, current));
  const obstacle = basis.kind === "unread" ? await obstacleOfEdit(scope, place, edit) : undefined;
  if (obstacle !== undefined) return refuse(refused(obstacle));
  // Such a write is only authorized now. With the stored values in it, the limits of a change would measure them.
  const isDraft = isBlind && held === undefined && needsApproval(scope, place);
  const write = writeOf(scope, place, edit, isDraft ? { ...current, values: new Map() } : current);
  const conflict = conflictOf(scope, place, edit, current, basis) ?? (await conflictOfSource(scope, edit));
  return { edit, place, write: { ...write, summary: { sent: [...edit.keys.keys()], isBlind } }, basis, conflict };
}

/** True if the client sees the secret's keys, and may both patch and replace it. A change then gives it nothing new. */
function mayChangeUnread(scope: SecretScope, place: SecretPlace): boolean {
  const granted = aclAt(scope, place).capabilities(place.object.target.path);
  return granted.includes("patch") && granted.includes("update") && maySeeSecretKeys(scope, place);
}

function needsApproval(scope: SecretScope, place: SecretPlace): boolean {
  return aclAt(scope, place).check({ path: place.object.target.path, operation: "update" }).reason.type === "approval";
}

async function obstacleOfEdit(
  { tx }: SecretScope,
  { name, namespace, object }: SecretPlace,
  { keys }: SecretEdit,
): Promise<string | undefined> {
  const obstacle = await inNamespaceAsync(tx, namespace, () => obstacleOfKeys(object, [...keys.keys()]));
  return obstacle && `in ${name}, ${obstacle}`;
}

async function readBasis(
  scope: SecretScope,
  place: SecretPlace,
  { version, createdTime, keys }: SecretEdit,
  current: StoredVersion,
): Promise<Basis> {
  const basisOf = (values: Values): Basis => ({ kind: "values", digests: digestsOf(scope, keys, values) });
  if (version === 0) return mayReadSecret(scope, place) ? basisOf(new Map()) : { kind: "unread" };
  const isCurrent = version === current.version;
  if (!isCurrent && !mayReadSecret(scope, place, version)) return { kind: "lost" };
  const base = isCurrent ? current : await readSecret(place, version);
  return base.values && base.createdTime === createdTime ? basisOf(base.values) : { kind: "lost" };
}

function conflictOf(
  scope: SecretScope,
  { name }: SecretPlace,
  { version, createdTime, keys }: SecretEdit,
  current: StoredVersion,
  basis: Basis,
): string | undefined {
  const { values } = current;
  if (version > 0 && values === undefined) return `${name}: it was deleted`;
  if (basis.kind === "unread") {
    if (version === 0) return values === undefined ? undefined : `${name}: it was created`;
    return version === current.version && createdTime === current.createdTime ? undefined : `${name}: it was changed`;
  }
  if (basis.kind === "lost") return `${name}: version ${version} is no longer kept`;
  const now = digestsOf(scope, keys, values ?? new Map());
  const changed = [...keys.keys()]
    .filter((_key, index) => now[index] !== basis.digests[index])
    .map((key) => JSON.stringify(key));
  if (changed.length === 0) return undefined;
  const names = firstOf(changed).join(", ");
  return changed.length === 1 ? `${name}: the key ${names} has changed` : `${name}: the keys ${names} have changed`;
}

/** The hash is keyed, so a held change keeps nothing of a value that is destroyed while it waits. */
function digestsOf({ services, tx }: SecretScope, keys: Values, values: Values): readonly string[] {
  tx.pacer.charge(keys.size * DIGEST_BYTES);
  return [...keys.keys()].map((key) => {
    const value = values.get(key);
    if (value === undefined) return "";
    return toHex(
      services.tokens.store.hash(utf8(`value in a change ${canonicalText(value)}`)).subarray(0, DIGEST_BYTES),
    );
  });
}

/** Only a whole write keeps each value byte for byte, so a patch is for an author who may do nothing else. */
function writeOf(
  scope: SecretScope,
  place: SecretPlace,
  { path, keys }: SecretEdit,
  current: StoredVersion,
): BatchWrite {
  const { values, version } = current;
  const granted = aclAt(scope, place).capabilities(place.object.target.path);
  const patch = values && granted.includes("patch") && !granted.includes("update") ? patchOf(values, keys) : undefined;
  if (patch !== undefined) return { path, operation: "patch", body: writeBody(patch, version) };
  return { path, operation: "update", body: writeBody(valuesOf(new Map([...(values ?? []), ...keys])), version) };
}

/** Returns the merge patch that gives keys these values. Undefined if it would have to store a null. */
function patchOf(stored: Values, keys: Values): JsonValue | undefined {
  const parsed = (values: Values) => parseExactly(fromUtf8(encodeJson(valuesOf(values)))) as Record<string, unknown>;
  const found = patchBetween(parsed(new Map([...stored].filter(([key]) => keys.has(key)))), parsed(keys));
  return found.kind === "patch" ? new RawJson(utf8(JSON.stringify(found.patch))) : undefined;
}

function valuesOf(values: Values): JsonValue {
  return new Map([...values].flatMap(([key, value]) => (value ? [[key, new RawJson(value.bytes())] as const] : [])));
}

function firstOf(texts: readonly string[]): readonly string[] {
  return texts.length <= MAX_NAMED ? texts : [...texts.slice(0, MAX_NAMED), `and ${texts.length - MAX_NAMED} more`];
}
