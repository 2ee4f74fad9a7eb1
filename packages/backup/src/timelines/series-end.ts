/** Reads the newest mark and the newest segment of one owner. */
import { segmentSignature } from "../log/segment.ts";
import { listSegments, segmentFolder } from "../log/segment-name.ts";
import { type NamedSegment, type ReadFrom, readSegment } from "../log/segment-reader.ts";
import type { BackupStore } from "../store/backup-store.ts";
import { listMarks, markFolder, type OwnedMark, readMark } from "./mark.ts";
import type { Signature, Signed } from "./signed-file.ts";
import { unlessDamaged } from "./small-files.ts";

export interface SeriesPlace {
  readonly store: BackupStore;
  readonly owner: string;
  /** A file that fails it counts as missing. */
  readonly verify: (signature: Signature) => boolean;
}

/** If more of the newest files are damaged, the older ones are not looked at. */
const CANDIDATES = 4;

/** Throws `BackupStoreError`. */
export async function readNewestMark(
  { store, owner, verify }: SeriesPlace,
  signal: AbortSignal,
): Promise<Signed<OwnedMark> | undefined> {
  const folder = markFolder(store, owner);
  for (const name of (await listMarks(folder, signal)).slice(0, CANDIDATES)) {
    const mark = await readMark(folder, name, signal).catch(unlessDamaged);
    if (mark?.owner === owner && verify(mark.signature)) return mark;
  }
  return undefined;
}

/** The newest whole segment with an entry after `from.index`. Throws `BackupStoreError`. */
export async function readNewestSegment(
  { store, owner, verify }: SeriesPlace,
  { clusterId, index }: Partial<ReadFrom> & Pick<ReadFrom, "index">,
  signal: AbortSignal,
): Promise<NamedSegment | undefined> {
  const folder = segmentFolder(store, owner);
  const newest: string[] = [];
  for await (const { name } of listSegments(folder, index, signal)) if (newest.unshift(name) > CANDIDATES) newest.pop();
  for (const name of newest) {
    const segment = await readSegment(folder, { name, clusterId }, signal).catch(unlessDamaged);
    if (segment === undefined || !verify(segmentSignature(segment))) continue;
    if (segment.mark === undefined || (segment.mark.owner === owner && verify(segment.mark.signature))) return segment;
  }
  return undefined;
}
