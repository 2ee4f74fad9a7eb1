/** Has the destination discard what was issued in the rehearsal of a complete move (ADR 148). */
import { RefusedError } from "../failures.ts";
import type { PacedApi } from "../paced-api.ts";
import type { ImportRun } from "./import-run.ts";
import { type Body, put, strings } from "./kind.ts";
import { findOwn } from "./made-here.ts";

const PATH = "sys/move/rehearsal";
const NOT_DISCARDED =
  "What is issued or changed here before the cut-over stays, because not all members of this cluster are upgraded.";
const MERGE = "This cluster is in use, so what is issued, made, changed or ended here stays.";
const UNDECIDED =
  "There is no rehearsal until an import has seen all of this cluster, without -only: what happens here stays, and rotate-root locks the old server out.";

interface Irrevocable {
  readonly mount: string;
  readonly noun: string;
  readonly count: number;
  readonly expire_time: string;
}

interface Discarded {
  /** The paths of the passwords and TOTP secrets that were set here, unless they are to stay. */
  readonly changed: ReadonlySet<string> | undefined;
  /** Sentences for the report. */
  readonly notes: readonly string[];
}

/**
 * Tells the record of the open move, and returns `ImportRun.offboarded`. Call it after the inventory: an offboarding is noted
 * before it deletes its role. `root` calls the root namespace of the destination.
 */
export async function resumeRehearsal(
  root: PacedApi,
  { target, record }: Pick<ImportRun, "record" | "target">,
): Promise<ReadonlySet<string>> {
  // A server of 0.7.0 lacks the path. A token that may not read it fails at the first write.
  const data = (await root.call({ method: "GET", path: PATH }, [403, 404, 405])).json?.data ?? {};
  if (data["merge"] === false) record.rehearsal = String(data["move"]);
  const prefix = target.inNamespace ? `${target.namespace}/` : "";
  return new Set(
    strings(data["offboarded"]).map((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : name)),
  );
}

/**
 * Decides, once for each source, whether the move is a merge. Returns the sentences that say why it has no rehearsal. A plan
 * calls it too, because an operator can change the answer only before the first import.
 */
export async function decideMerge(
  run: ImportRun,
  { isEverything }: { readonly isEverything: boolean },
): Promise<readonly string[]> {
  const { record, to, plans } = run;
  if (record.isMerge !== undefined) return record.isMerge ? [MERGE] : [];
  // Until an import has seen the whole destination, that may have clients of its own.
  if (!isEverything || to.unread.size > 0) return [UNDECIDED];
  const own = await findOwn(run);
  record.isMerge = own !== undefined;
  if (own === undefined) return [];
  const remedy = plans ? " For a rehearsal, delete such objects before the first import." : "";
  return [MERGE, `It counts as in use because it has more than \`setup\` made, such as ${own}.${remedy}`];
}

/** Follows the opening of the move. Throws `RemoteError`. */
export async function discardRehearsal(
  root: PacedApi,
  run: ImportRun,
  extent: { readonly isEverything: boolean },
): Promise<Discarded> {
  const { record, administrators } = run;
  const reasons = await decideMerge(run, extent);
  const wish = {
    merge: record.isMerge ?? true,
    administrators: strings(administrators.group?.body["member_entity_ids"]),
  };
  const data = await put(root, PATH, wish).catch((error: unknown) => {
    if (error instanceof RefusedError && (error.status === 404 || error.refusal?.subcode === "older_cluster"))
      return undefined;
    throw error;
  });
  if (data === undefined) return { changed: undefined, notes: [NOT_DISCARDED] };
  const isMerge = data["merge"] === true;
  // The clients of a bridge stay here after it is closed.
  if (isMerge && record.isMerge === false) record.isMerge = true;
  record.rehearsal = isMerge ? undefined : String(data["move"]);
  if (isMerge) return { changed: undefined, notes: reasons.length > 0 ? reasons : [MERGE] };
  return { changed: new Set(strings(data["changed"])), notes: notesOf(data) };
}

function notesOf({ discarded, irrevocable }: Body): readonly string[] {
  const counts = Object.entries(discarded as Record<string, number>).map(([noun, count]) => `${noun}: ${count}`);
  return [
    ...(counts.length === 0 ? [] : [`Issued in the rehearsal, and now ended: ${counts.join(", ")}.`]),
    ...(irrevocable as readonly Irrevocable[]).map(
      ({ mount, noun, count, expire_time: end }) =>
        `${mount} has issued ${count} ${noun}${count === 1 ? "" : "s"} in the rehearsal, which no server can revoke. The last expires at ${end}.`,
    ),
  ];
}
