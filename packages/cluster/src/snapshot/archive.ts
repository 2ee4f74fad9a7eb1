/**
 * Writes a snapshot in the form that Vault's tools use: a gzipped tar archive with the state and files that describe
 * it. Streams everything piece by piece. `docs/formats/snapshot.md` lists the files.
 */
import { createHash } from "node:crypto";
import { concatBytes, toHex, utf8 } from "@strongroom/runtime";
import { encodeTarHeader, TAR_BLOCK_BYTES, tarPadding } from "@strongroom/runtime/tar";
import { storedGzip } from "./gzip.ts";
import type { SnapshotSource } from "./source.ts";
import type { SnapshotHeader } from "./types.ts";

/** The files of a snapshot archive, in order. The last one shows a client that the snapshot is complete. */
export const ARCHIVE_FILE = {
  meta: "meta.json",
  state: "state.bin",
  sums: "SHA256SUMS",
  sealedSums: "SHA256SUMS.sealed",
} as const;

/** Replaces the source's own stream. Closes the source when it ends, for any reason. */
export async function* archiveSnapshot(source: SnapshotSource): AsyncGenerator<Uint8Array, void, void> {
  try {
    yield* storedGzip(tarOf(source));
  } finally {
    source.close();
  }
}

async function* tarOf(source: SnapshotSource): AsyncGenerator<Uint8Array, void, void> {
  const { logTimeMs } = source.header;
  const file = (name: string, content: Uint8Array): Uint8Array =>
    concatBytes([
      encodeTarHeader({ name, bytes: content.length }, logTimeMs),
      content,
      new Uint8Array(tarPadding(content.length)),
    ]);
  // A tar header precedes its file and contains the length.
  const bytes = await source.streamBytes();
  const meta = utf8(`${JSON.stringify(metaOf(source.header, bytes))}\n`);
  yield file(ARCHIVE_FILE.meta, meta);
  yield encodeTarHeader({ name: ARCHIVE_FILE.state, bytes }, logTimeMs);
  const state = createHash("sha256");
  let written = 0;
  for await (const piece of source.stream()) {
    state.update(piece);
    written += piece.length;
    yield piece;
  }
  if (written !== bytes) {
    throw new Error(
      `the snapshot has ${written} bytes instead of ${bytes}: it is unsigned because the node was sealed meanwhile`,
    );
  }
  yield new Uint8Array(tarPadding(bytes));
  const sums = utf8(
    `${toHex(createHash("sha256").update(meta).digest())}  ${ARCHIVE_FILE.meta}\n${state.digest("hex")}  ${ARCHIVE_FILE.state}\n`,
  );
  yield file(ARCHIVE_FILE.sums, sums);
  yield file(ARCHIVE_FILE.sealedSums, sums);
  yield new Uint8Array(2 * TAR_BLOCK_BYTES);
}

/** With the field names that Vault's tools expect. */
function metaOf({ metadata, logTimeMs }: SnapshotHeader, bytes: number): object {
  const { index, term, confState } = metadata;
  const server = (suffrage: number) => (id: number) => ({ Suffrage: suffrage, ID: String(id), Address: "" });
  return {
    Version: 1,
    ID: `${term}-${index}-${logTimeMs}`,
    Index: index,
    Term: term,
    Configuration: { Servers: [...confState.voters.map(server(0)), ...confState.learners.map(server(1))] },
    Size: bytes,
  };
}
