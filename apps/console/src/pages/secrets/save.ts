/** Saves edits of secrets as one change, which the node compares with what the user saw. */
import { type ChangedSecret, changeBody, changesOf } from "@strongroom/workflows/promote";
import { OutdatedError } from "../../api/outdated.ts";
import { ApiError, type Envelope, GatedError, request, write } from "../../api/request.ts";
import type { Rules } from "../../api/rules.ts";
import { type PlannedWrite, readSecrets, writeAll } from "./batch.ts";
import { patchOf } from "./fields.ts";
import { apiPath, bodyFor, dataIn, isConflict, isSame, readSecret, type Snapshot } from "./store.ts";

export interface Edit extends PlannedWrite {
  /** True if `data` is a patch for a secret that the token may not read. */
  readonly isPatch?: boolean;
  readonly source?: ChangedSecret["source"];
}

interface Applied {
  readonly secrets: readonly { readonly name: string; readonly warnings?: readonly string[] }[];
}

/**
 * Saves all edits and returns the warnings. Saves none, and returns undefined, if that would undo another client's write.
 * Throws `GatedError` if the user can ask for an approval, and `OutdatedError` if one of the secrets is gone.
 */
export async function save(edits: readonly Edit[], rules: Rules): Promise<readonly string[] | undefined> {
  const warnings = await send(edits, rules);
  if (warnings === undefined) await requireKept(edits, rules);
  return warnings;
}

/** A save would bring a deleted secret back with only some of its keys, or fork a moved one at its old path. */
async function requireKept(edits: readonly Edit[], rules: Rules): Promise<void> {
  const existing = edits.filter(({ snapshot }) => exists(snapshot)).map(({ entry }) => entry);
  const gone = (await readSecrets(existing, rules)).find(({ snapshot }) => snapshot.version === 0 || isGone(snapshot));
  if (gone === undefined) return;
  const { entry, snapshot } = gone;
  const fate =
    snapshot.state === "deleted"
      ? "was deleted meanwhile. To save your edit, first undelete it under Versions"
      : snapshot.state === "destroyed"
        ? "was destroyed meanwhile"
        : "was moved or deleted meanwhile. Search for its new path, or look in the trash";
  throw new OutdatedError(() => `Nothing was saved: ${entry.path} ${fate}.`, { isFinal: true });
}

function exists({ state, version = 0 }: Snapshot): boolean {
  return state === "present" || (state === "unreadable" && version > 0);
}

function isGone({ state }: Snapshot): boolean {
  return state !== "present" && state !== "unreadable";
}

async function send(edits: readonly Edit[], rules: Rules): Promise<readonly string[] | undefined> {
  try {
    const secrets = edits.flatMap((edit) => changedSecret(edit) ?? []);
    return await (secrets.length < edits.length ? writePlainly(edits, rules) : sendChange(secrets));
  } catch (error) {
    if (isConflict(error)) return undefined;
    if (!isGatedBatch(error)) throw error;
    throw new Error("Secrets that have no versions, or that you may not read, wait for approval one at a time.");
  }
}

/** True if the token can write the edit only as a patch. */
export function needsPatch({ entry, snapshot, isPatch = false }: Edit, { may }: Rules): boolean {
  const path = apiPath(entry, "data");
  return isPatch || (snapshot.state === "present" && !may(path, "update") && may(path, "patch"));
}

/** A change needs a secret with versions, a key that differs, and an author who has read it or promotes to it. */
function changedSecret({ entry, snapshot, data, source }: Edit): ChangedSecret | undefined {
  const changes = changesOf(dataIn(snapshot), data);
  const isUnknown = snapshot.state === "unreadable" && source === undefined;
  if (!entry.hasVersions || isUnknown || changes.length === 0) return undefined;
  const seen = "times" in snapshot ? snapshot.times : undefined;
  return { path: apiPath(entry, "data"), seen, changes, source };
}

async function sendChange(secrets: readonly ChangedSecret[]): Promise<readonly string[]> {
  const applied = await write<Applied>("sys/change", changeBody(secrets));
  return applied.secrets.flatMap(({ name, warnings = [] }) =>
    warnings.map((text) => (secrets.length === 1 ? text : `${name}: ${text}`)),
  );
}

/** Writes whole secrets with check-and-set. Without versions, a write between the comparison and the call is lost. */
async function writePlainly(edits: readonly Edit[], rules: Rules): Promise<readonly string[] | undefined> {
  const [edit] = edits;
  if (edit === undefined || edits.length > 1) return writeAll(edits, rules);
  const { entry, snapshot, data, isPatch } = edit;
  if (!entry.hasVersions && !isSame(await readSecret(entry, rules), snapshot)) return undefined;
  const patches = needsPatch(edit, rules);
  const body = bodyFor(entry, snapshot, patches && !isPatch ? patchOf(dataIn(snapshot), data) : data);
  const call = { operation: patches ? "patch" : "update", path: apiPath(entry, "data"), body } as const;
  return (await request<Envelope<unknown> | null>(call))?.warnings ?? [];
}

function isGatedBatch(error: unknown): boolean {
  return error instanceof ApiError && error.subcode === "approval_required" && !(error instanceof GatedError);
}
