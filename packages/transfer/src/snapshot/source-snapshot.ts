/** Gets the snapshot of a running source, and makes sure that it is that source's. It writes to neither server. */
import { createReadStream } from "node:fs";
import { RemoteError } from "@strongroom/client/commands";
import type { Progress } from "../copy-secrets.ts";
import type { PacedApi } from "../paced-api.ts";
import { type Archive, readArchive } from "./archive.ts";
import { SnapshotError } from "./errors.ts";
import { openSnapshot } from "./open-snapshot.ts";
import type { SealSources } from "./seal.ts";
import type { Snapshot } from "./snapshot.ts";

export const SNAPSHOT_PATH = "sys/storage/raft/snapshot";

/** Has the source save a snapshot, and returns its bytes. Throws `RemoteError`. */
export type Download = () => Promise<AsyncIterable<Uint8Array>>;

export interface SnapshotSaver {
  readonly download: Download;
  readonly progress: Progress;
}

export interface SnapshotOptions extends SealSources, SnapshotSaver {
  /** A snapshot that was saved before, in place of a new one. */
  readonly file?: string | undefined;
}

/** The caller closes the result. Throws `SnapshotError`, or `RemoteError` if the source is unavailable. */
export async function sourceSnapshot(
  source: PacedApi,
  { download, file, progress, ...sources }: SnapshotOptions,
): Promise<Snapshot> {
  const status = (await source.call({ method: "GET", path: "sys/seal-status", inRoot: true })).json;
  if (status?.["strongroom_version"] !== undefined) {
    throw new SnapshotError(
      "The source is a Strongroom, and -complete reads the snapshots of Vault and OpenBao. Restore a snapshot of that cluster instead.",
    );
  }
  if (status?.["sealed"] === true)
    throw new SnapshotError("The source is sealed. Unseal it: its settings come through its API.");
  const storage = status?.["storage_type"];
  if (typeof storage === "string" && storage !== "raft") {
    throw new SnapshotError(
      `The source stores its data in ${JSON.stringify(storage)}, and only Raft storage has snapshots. Move it there with \`vault operator migrate\`, or import without -complete and open a bridge.`,
    );
  }
  const archive = file === undefined ? await downloaded(download, progress) : await readFile(file, progress);
  const marks = marksOf(archive);
  const otherCluster = `The snapshot is of another cluster than ${source.address}.`;
  const base = source.inNamespace ? `${source.namespace}/` : "";
  const snapshot = await openSnapshot(archive, sources, base).catch(async (cause: unknown) => {
    // The source's own shares do not open another cluster's snapshot, and must not be called wrong.
    const isOther =
      file !== undefined && cause instanceof SnapshotError && (await lacksMarks(marks, { download, progress }));
    throw isOther ? new SnapshotError(otherCluster, { cause }) : cause;
  });
  if (snapshot.clusterId === status?.["cluster_id"]) return snapshot;
  snapshot.close();
  throw new SnapshotError(otherCluster);
}

/** Saves a snapshot to compare with. Returns undefined if that fails. The caller closes its store. */
export async function newArchive({ download, progress }: SnapshotSaver): Promise<Archive | undefined> {
  try {
    return await readArchive(await download(), { progress });
  } catch (error) {
    if (error instanceof RemoteError || error instanceof SnapshotError) return undefined;
    throw error;
  }
}

/** Returns the ciphertexts of rows that a cluster writes once. They identify its snapshots without a key. */
function marksOf({ store }: Archive): readonly string[] {
  return ["core/cluster/local/info", "sys/token/salt"].flatMap((path) => store.get(path)?.toString("hex") ?? []);
}

/** True if a new snapshot of the source has none of the marks. False also if the source saves none. */
async function lacksMarks(marks: readonly string[], saver: SnapshotSaver): Promise<boolean> {
  const archive = await newArchive(saver);
  const own = archive && marksOf(archive);
  archive?.store.close();
  return own?.some((mark) => marks.includes(mark)) === false;
}

async function downloaded(download: Download, progress: Progress): Promise<Archive> {
  try {
    return await readArchive(await download(), { progress });
  } catch (cause) {
    if (!(cause instanceof RemoteError) || cause.status !== 403) throw cause;
    const advice = `Give the token read on ${SNAPSHOT_PATH} in the root namespace, or pass -snapshot=FILE.`;
    throw new RemoteError(`The source does not let the token save a snapshot. ${advice} Nothing was changed.`, 403, {
      cause,
    });
  }
}

async function readFile(file: string, progress: Progress): Promise<Archive> {
  try {
    return await readArchive(createReadStream(file), { progress });
  } catch (cause) {
    if (!(cause instanceof Error) || !("syscall" in cause)) throw cause;
    throw new SnapshotError(`The snapshot ${file} cannot be read: ${cause.message}.`, { cause });
  }
}
