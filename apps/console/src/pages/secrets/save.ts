/** Saves edits of secrets as one change, which the node compares with what the user saw. */
import { type ChangedSecret, changeBody, changesOf } from "@strongroom/workflows/promote";
import { ApiError, type Envelope, GatedError, hasStatus, request, write } from "../../api/request.ts";
import type { Rules } from "../../api/rules.ts";
import { type PlannedWrite, writeAll } from "./batch.ts";
import { patchOf } from "./fields.ts";
import { apiPath, bodyFor, dataIn, isConflict, isSame, readSecret } from "./store.ts";

export interface Edit extends PlannedWrite {
  /** True if `data` is a patch for a secret that the token may not read. */
  readonly isPatch?: boolean;
}

interface Applied {
  readonly secrets: readonly { readonly name: string; readonly warnings?: readonly string[] }[];
}

const UNTIL_UPGRADED = "Until all nodes are upgraded to cluster version 12";

/**
 * Saves all edits and returns the warnings. Saves none, and returns undefined, if that would undo another client's write.
 * Throws `GatedError` if the user can ask for an approval.
 */
export async function save(edits: readonly Edit[], rules: Rules): Promise<readonly string[] | undefined> {
  try {
    const secrets = edits.flatMap((edit) => changedSecret(edit) ?? []);
    if (secrets.length < edits.length) return await writePlainly(edits, rules);
    return await sendChange(secrets).catch(async (error: unknown) => {
      if (!mayLackChanges(error)) throw error;
      return writePlainly(edits, rules).catch(explainUpgrade);
    });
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

/** A change needs a secret with versions, an author who has read it, and a key that differs. */
function changedSecret({ entry, snapshot, data }: Edit): ChangedSecret | undefined {
  const changes = changesOf(dataIn(snapshot), data);
  if (!entry.hasVersions || snapshot.state === "unreadable" || changes.length === 0) return undefined;
  return { path: apiPath(entry, "data"), seen: snapshot.state === "present" ? snapshot.times : undefined, changes };
}

async function sendChange(secrets: readonly ChangedSecret[]): Promise<readonly string[]> {
  const applied = await write<Applied>("sys/change", changeBody(secrets));
  return applied.secrets.flatMap(({ name, warnings = [] }) =>
    warnings.map((text) => (secrets.length === 1 ? text : `${name}: ${text}`)),
  );
}

/** A leader of an earlier release denies the unknown path. If a policy was the cause, it denies the plain write too. */
function mayLackChanges(error: unknown): boolean {
  if (!(error instanceof ApiError) || error instanceof GatedError) return false;
  return hasStatus(error, 403, 404) || (error as ApiError).subcode === "older_cluster";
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

function explainUpgrade(error: unknown): never {
  if (isGatedBatch(error)) {
    throw new Error(`This needs approval. ${UNTIL_UPGRADED}, you can ask for only one secret at a time.`);
  }
  if (!(error instanceof GatedError)) throw error;
  const limits = "you finish the approved request yourself, and it fails if the secret is written meanwhile";
  throw new GatedError(`${error.message}. ${UNTIL_UPGRADED}, ${limits}`, error.gated);
}

function isGatedBatch(error: unknown): boolean {
  return error instanceof ApiError && error.subcode === "approval_required" && !(error instanceof GatedError);
}
