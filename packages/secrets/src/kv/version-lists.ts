/** The times and authors of the versions of many secrets. Decrypting their metadata is slow, so a worker keeps this part of it. */
import type { WalkedStorage } from "@strongroom/logical";
import { decodeKeyMetadata } from "./key-metadata.ts";
import { type AuthorRun, decodeAuthors } from "./version-authors.ts";

export interface VersionList {
  /** The secret's name below the folder of the walk. */
  readonly below: string;
  /** The number of the version that `createdMs` begins with. */
  readonly first: number;
  readonly createdMs: readonly number[];
  /** Secrets with the same authors usually have the same array. */
  readonly authors: readonly AuthorRun[];
}

/** Estimates of memory. */
const [LIST_BYTES, VERSION_BYTES, RUN_BYTES] = [128, 8, 200];
const SHARED_AUTHORS_MAX = 10_000;

/** Yields the secrets with metadata below a folder, in no order. */
export function versionLists(storage: WalkedStorage, folder: string): AsyncIterable<readonly VersionList[]> {
  const shared = new Map<string, readonly AuthorRun[]>();
  const counted = new WeakSet<readonly AuthorRun[]>();
  return storage.pages<VersionList>({
    folder: `metadata/${folder}`,
    decode(row, below) {
      const { versions, authors } = decodeKeyMetadata(row);
      if (shared.size >= SHARED_AUTHORS_MAX) shared.clear();
      const encoded = Buffer.from(authors.buffer, authors.byteOffset, authors.length).toString("latin1");
      return {
        below,
        first: versions.first,
        createdMs: versions.versions().map((number) => versions.get(number)?.createdMs ?? 0),
        authors: shared.getOrInsertComputed(encoded, () => decodeAuthors(authors)),
      };
    },
    bytesOf({ below, createdMs, authors }) {
      const newRuns = counted.has(authors) ? 0 : authors.length;
      counted.add(authors);
      return LIST_BYTES + folder.length + below.length + createdMs.length * VERSION_BYTES + newRuns * RUN_BYTES;
    },
  });
}
