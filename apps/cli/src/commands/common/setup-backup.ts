/** The backup that `setup -restore` names. */
import { toHex } from "@strongroom/runtime";
import { decodeSealRecord } from "@strongroom/seal";
import { LocalError } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import type { Backup } from "../../setup/restored-machine.ts";
import { readSnapshot } from "../operator/raft/snapshot-file.ts";
import { type BucketFlags, snapshotSource } from "../operator/raft/snapshot-source.ts";

type Flags = BucketFlags & { readonly "accept-unsigned": boolean; readonly unseal: string | undefined };

/** Reads the whole file, and changes nothing. Throws if it cannot be restored. */
export async function readBackup(context: Context, place: string, flags: Flags): Promise<Backup> {
  if (place === "-" || place === "")
    throw new LocalError("-restore needs a file, a folder or an s3:// address. Standard input is for the shares.");
  const { requireSignature, restoreDataDirectory } = await import("@strongroom/server/offline");
  const { name, open } = await snapshotSource(context, place, flags);
  const { header, trailer, sealRecord } = await readSnapshot({ name, open });
  const acceptUnsigned = flags["accept-unsigned"];
  if (!acceptUnsigned) requireSignature(trailer, "-accept-unsigned");
  if (sealRecord === undefined) throw new LocalError(`${name} is of a cluster that was never initialized.`);
  const record = decodeSealRecord(sealRecord);
  const types = record.type === "auto" ? record.sealedKeys.map(({ type }) => type) : [];
  return {
    name,
    time: new Date(header.logTimeMs).toISOString(),
    sha256: toHex(trailer.contentHash),
    keyService: types.find((type) => type === flags.unseal) ?? types[0],
    threshold: record.threshold,
    restoreInto: (dataDirectory) =>
      restoreDataDirectory({ dataDirectory, open, acceptUnsigned, hold: true, replacesEmptyNode: true }),
  };
}
