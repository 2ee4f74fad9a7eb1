/**
 * An expiry marker is an empty file in a node's audit directory. Its name states, with a signature, up to which record
 * retention has deleted a stream. It needs neither a quorum nor free blocks, so a deletion never has to wait for it.
 */
import { createPublicKey, sign, verify } from "node:crypto";
import type { SaltSource } from "../salt.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { type AuditPublicKey, MAX_HEADS } from "./heads.ts";
import { privateKey } from "./signature.ts";

export interface Expiry {
  readonly stream: string;
  readonly toSeq: number;
}

interface Marker extends Expiry {
  readonly name: string;
  readonly signature: string;
}

const FORM = /^(\d{6,15}-[0-9a-f]{8})\.expired-(\d{1,15})\.([\w-]{86})$/;

/** Writes the marker of `expiry` in place of the stream's earlier one. Throws while sealed, and the disk's error. */
export function markExpired(disk: AuditDisk, keys: SaltSource, expiry: Expiry): void {
  const { stream, toSeq } = expiry;
  const name = `${stream}.expired-${toSeq}.${sign(null, message(expiry), privateKey(keys)).toString("base64url")}`;
  if (disk.stat(name) === undefined) disk.create(name).close();
  const markers = markersOf(disk.list());
  const isReplaced = (marker: Marker): boolean => marker.stream === stream && marker.toSeq < toSeq;
  const surplus = markers.filter((marker) => !isReplaced(marker)).slice(0, -MAX_HEADS);
  for (const marker of [...markers.filter(isReplaced), ...surplus]) disk.remove(marker.name);
}

/** Returns the expiries among the file `names` that one of `keys` has signed. */
export function signedExpiries(names: readonly string[], keys: readonly AuditPublicKey[]): readonly Expiry[] {
  const publicKeys = keys.map(({ public_key }) => createPublicKey(public_key));
  return markersOf(names).filter((marker) =>
    publicKeys.some((key) => verify(null, message(marker), key, Buffer.from(marker.signature, "base64url"))),
  );
}

/** Returns for each stream with a marker among the file `names` the last record that has expired. It verifies nothing. */
export function expiredSeqs(names: readonly string[]): ReadonlyMap<string, number> {
  const markers = markersOf(names).toSorted((a, b) => a.toSeq - b.toSeq);
  return new Map(markers.map(({ stream, toSeq }) => [stream, toSeq]));
}

/** Returns the markers in the order of their streams. */
function markersOf(names: readonly string[]): readonly Marker[] {
  return names
    .flatMap((name) => {
      const [, stream, toSeq, signature = ""] = FORM.exec(name) ?? [];
      return stream === undefined ? [] : [{ name, stream, toSeq: Number(toSeq), signature }];
    })
    .sort((a, b) => Number.parseInt(a.stream, 10) - Number.parseInt(b.stream, 10));
}

function message({ stream, toSeq }: Expiry): Buffer {
  return Buffer.from(`strongroom audit expiry 1\n${stream}\n${toSeq}`);
}
