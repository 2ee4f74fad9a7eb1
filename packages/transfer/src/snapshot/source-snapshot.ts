/** Gets the snapshot of a running source, and makes sure that it is that source's. It writes to neither server. */
import { createReadStream } from "node:fs";
import { RemoteError } from "@strongroom/client/commands";
import type { PacedApi } from "../paced-api.ts";
import type { Progress } from "../transfer.ts";
import { type Archive, readArchive } from "./archive.ts";
import { SnapshotError } from "./errors.ts";
import { openSnapshot } from "./open-snapshot.ts";
import type { SealSources } from "./seal.ts";
import type { Snapshot } from "./snapshot.ts";

export const SNAPSHOT_PATH = "sys/storage/raft/snapshot";

/** Has the source save a snapshot, and returns its bytes. Throws `RemoteError`. */
export type Download = () => Promise<AsyncIterable<Uint8Array>>;

export interface SnapshotOptions extends SealSources {
  readonly download: Download;
  readonly progress: Progress;
  /** A snapshot that was saved before, in place of a new one. */
  readonly file?: string | undefined;
}

/** The caller closes the result. Throws `SnapshotError`, or `RemoteError` if the source is unavailable. */
export async function sourceSnapshot(source: PacedApi, { download, file, progress, ...sources }: SnapshotOptions): Promise<Snapshot> {
  const status = (await source.call({ method: "GET", path: "sys/seal-status", inRoot: true })).json;
  if (status?.["strongroom_version"] !== undefined) {
    throw new SnapshotError("The source is a Strongroom, and -complete reads the snapshots of Vault and OpenBao. Restore a snapshot of that cluster instead.");
  }
  if (status?.["sealed"] === true) throw new SnapshotError("The source is sealed. Unseal it: its settings come through its API.");
  const storage = status?.["storage_type"];
  if (typeof storage === "string" && storage !== "raft") {
    throw new SnapshotError(
      `The source stores its data in ${JSON.stringify(storage)}, and only Raft storage has snapshots. Move it there with \`vault operator migrate\`, or import without -complete and open a bridge.`,
    );
  }
  const archive = file === undefined ? await downloaded(download, progress) : await readFile(file, progress);
  const otherCluster = (what: string, own: unknown, found: string): SnapshotError =>
    new SnapshotError(
      `The snapshot is of another cluster: its ${what} is ${JSON.stringify(found)}, and that of ${source.address} is ${JSON.stringify(own)}.`,
    );
  // The name is in clear. Without this check, the right shares of the source would be called wrong.
  const [name, ownName] = [archive.store.get("core/cluster/local/name")?.toString(), status?.["cluster_name"]];
  if (file !== undefined && name !== undefined && ownName !== undefined && name !== ownName) {
    archive.store.close();
    throw otherCluster("name", ownName, name.slice(0, 100));
  }
  const snapshot = await openSnapshot(archive, sources, source.inNamespace ? `${source.namespace}/` : "");
  if (snapshot.clusterId === status?.["cluster_id"]) return snapshot;
  snapshot.close();
  throw otherCluster("ID", status?.["cluster_id"], snapshot.clusterId);
}

async function downloaded(download: Download, progress: Progress): Promise<Archive> {
  try {
    return await readArchive(await download(), { progress });
  } catch (cause) {
    if (!(cause instanceof RemoteError) || cause.status !== 403) throw cause;
    const advice = `Give the token read on ${SNAPSHOT_PATH} in the root namespace, or pass -snapshot=FILE.`;
    throw new RemoteError(`The source does not let the token save a snapshot. ${advice} Nothing was changed.`, 403, { cause });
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
