/**
 * The clients that wrote the versions of a secret. Consecutive versions of one author share an entry, the newest first:
 * its first version (u48), then actor, entity id and operation (u32 length and UTF-8 each). They stay bytes, so that
 * reading a secret does not decode them.
 */
import type { RequestContext } from "@strongroom/logical";
import { ByteReader, ByteWriter, fromUtf8, utf8 } from "@strongroom/runtime";

export type WriteOperation =
  | "create"
  | "update"
  | "patch"
  | "rotate"
  | "recover"
  | "copy"
  | "restore"
  | "reference"
  | "revert";

export interface Author {
  /** The display name of the token, or the name of a job. */
  readonly actor: string;
  readonly entityId: string;
  readonly operation: string;
}

export interface AuthorRun extends Author {
  readonly firstVersion: number;
}

export const NO_AUTHORS: Uint8Array = new Uint8Array(0);

/** These keep the row of a secret with the most versions below the limit of a row. */
const ACTOR_BYTES_MAX = 128;
const ENTITY_ID_BYTES_MAX = 48;
const OPERATION_BYTES_MAX = 16;
/** The operation of a rotation as it is stored, with its length. */
const ROTATE = new ByteWriter().bytes(utf8("rotate")).finish();

/** Returns undefined for a write without a client. */
export function authorOf(
  context: Pick<RequestContext, "client">,
  operation: WriteOperation | "delete" | "undelete",
): Author | undefined {
  const { client } = context;
  if (client === undefined) return undefined;
  return { actor: shortened(client.displayName, ACTOR_BYTES_MAX), entityId: client.entityId, operation };
}

/** Returns an author that another server has recorded, shortened to what a row has room for. */
export function foreignAuthor({ actor, entityId, operation }: Author): Author {
  return {
    actor: shortened(actor, ACTOR_BYTES_MAX),
    entityId: shortened(entityId, ENTITY_ID_BYTES_MAX),
    operation: shortened(operation, OPERATION_BYTES_MAX),
  };
}

/**
 * Adds one author for each version from `firstVersion` on, and forgets the authors of those below `oldestVersion`. An
 * undefined author is unknown.
 */
export function withAuthors(
  authors: Uint8Array,
  added: readonly (Author | undefined)[],
  { firstVersion, oldestVersion }: { readonly firstVersion: number; readonly oldestVersion: number },
): Uint8Array {
  if (authors.length === 0 && added.every((author) => author === undefined)) return authors;
  const runs = decodeAuthors(authors);
  for (const [index, author] of added.entries()) {
    const { actor, entityId, operation } = author ?? { actor: "", entityId: "", operation: "" };
    const [newest] = runs;
    if (newest?.actor !== actor || newest.entityId !== entityId || newest.operation !== operation)
      runs.unshift({ firstVersion: firstVersion + index, actor, entityId, operation });
  }
  const writer = new ByteWriter();
  for (const run of runs) {
    writer.u48(run.firstVersion).bytes(utf8(run.actor)).bytes(utf8(run.entityId)).bytes(utf8(run.operation));
    if (run.firstVersion <= oldestVersion) break;
  }
  return writer.view();
}

/** False if no rotation is among the authors. It decodes nothing, since every write asks. */
export function mayBeRotated(authors: Uint8Array): boolean {
  return Buffer.prototype.includes.call(authors, ROTATE);
}

export function decodeAuthors(authors: Uint8Array): AuthorRun[] {
  const runs: AuthorRun[] = [];
  const reader = new ByteReader(authors);
  const text = (): string => fromUtf8(reader.bytes());
  while (reader.remaining > 0)
    runs.push({ firstVersion: reader.u48(), actor: text(), entityId: text(), operation: text() });
  return runs;
}

/** Undefined if the author of the version is unknown. */
export function authorOfVersion(runs: readonly AuthorRun[], version: number): Author | undefined {
  const run = runs.find(({ firstVersion }) => firstVersion <= version);
  return run?.operation === "" ? undefined : run;
}

function shortened(name: string, bytesMax: number): string {
  if (name.length * 3 <= bytesMax) return name;
  return name.slice(0, new TextEncoder().encodeInto(name, new Uint8Array(bytesMax)).read);
}
