/** The version of a secret that its consumers should report, and the state that a held write keeps. */

import { valueDigest } from "@strongroom/json/digest";
import type { RowReader, SecretState, SecretVersion } from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { readableVersion } from "./find-version.ts";
import { KvRows } from "./kv-rows.ts";
import { readPlain } from "./plain-rows.ts";

export function currentVersioned(storage: RowReader, name: string, nowMs: number): SecretVersion | undefined {
  const metadata = KvRows.reader(storage).metadata(name);
  const version = readableVersion(metadata, nowMs);
  return version === undefined ? undefined : { version, timeMs: metadata?.versions.get(version)?.createdMs };
}

export function currentPlain(storage: RowReader, name: string): SecretVersion | undefined {
  const secret = readPlain(storage, name);
  return secret && { timeMs: secret.createdMs, digest: valueDigest(JSON.parse(fromUtf8(secret.json))) };
}

/** Serves mounts with and without versions. */
export function secretState(storage: RowReader, name: string): SecretState | undefined {
  const metadata = KvRows.reader(storage).metadata(name);
  if (metadata === undefined) return undefined;
  const { createdMs, currentVersion, versions } = metadata;
  const records = versions.versions().map((number) => [number, versions.get(number)]);
  return { createdMs, writtenMs: versions.get(currentVersion)?.createdMs ?? 0, versions: JSON.stringify(records) };
}
