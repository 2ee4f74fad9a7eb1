/** The backup that `setup -restore` names. */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { toHex } from "@strongroom/runtime";
import { decodeSealRecord } from "@strongroom/seal";
import { LocalError } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import type { Backup } from "../../setup/restored-machine.ts";
import { type MomentFlags, readRestoreSource, restoreSource } from "../operator/raft/restore-source.ts";
import type { BucketFlags } from "../operator/raft/snapshot-source.ts";

type Flags = BucketFlags &
  MomentFlags & {
    readonly "accept-unsigned": boolean;
    readonly unseal: string | undefined;
  };

/** Reads the whole file and replays the log of a folder, but changes nothing. Throws if it cannot be restored. */
export async function readBackup(
  context: Context,
  place: string,
  flags: Flags,
  dataDirectory: string,
): Promise<Backup> {
  if (place === "-" || place === "")
    throw new LocalError("-restore needs a file, a folder or an s3:// address. Standard input is for the shares.");
  const { requireSignature, restoreDataDirectory } = await import("@strongroom/server/offline");
  await using cleanup = new AsyncDisposableStack();
  const source = cleanup.use(await restoreSource(context, place, flags, dataDirectory));
  const { name, open, replay, moment, unaccounted } = source;
  if (unaccounted !== undefined) context.terminal.error(`${unaccounted}\n`);
  const { header, trailer, sealRecord } = await readRestoreSource(source);
  const acceptUnsigned = flags["accept-unsigned"];
  if (!acceptUnsigned) requireSignature(trailer, "-accept-unsigned");
  if (sealRecord === undefined) throw new LocalError(`${name} is of a cluster that was never initialized.`);
  const record = decodeSealRecord(sealRecord);
  const types = record.type === "auto" ? record.sealedKeys.map(({ type }) => type) : [];
  const kept = cleanup.move();
  return {
    name,
    folder: moment !== undefined && name.startsWith("file:") ? dirname(fileURLToPath(name)) : undefined,
    time: new Date(moment?.atMs ?? header.logTimeMs).toISOString(),
    sha256: toHex(replay?.header.chain ?? trailer.contentHash),
    keyService: types.find((type) => type === flags.unseal) ?? types[0],
    threshold: record.threshold,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
    restore: () =>
      restoreDataDirectory({ dataDirectory, open, replay, moment, acceptUnsigned, replacesEmptyNode: true }),
  };
}
