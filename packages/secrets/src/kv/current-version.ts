/** The version of a secret that its consumers should report. */

import { valueDigest } from "@strongroom/json/digest";
import type { RowReader, SecretVersion } from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { readableVersion } from "./changes.ts";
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
