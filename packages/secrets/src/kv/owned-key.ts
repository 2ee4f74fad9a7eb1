/** Notices a write that changes the key which a webhook owns. The receiver then has another value than the secret. */
import { isDeepStrictEqual } from "node:util";
import { type JsonNode, parseJson, type RequestContext, STORED_JSON_LIMITS } from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import type { KeyMetadata } from "./key-metadata.ts";
import { KvRows } from "./kv-rows.ts";
import { ROTATIONS } from "./rotation-row.ts";
import { mayBeRotated } from "./version-authors.ts";

export interface Write {
  readonly key: string;
  /** The client's own bytes. */
  readonly json: Uint8Array;
  /** The metadata before the write. */
  readonly metadata: KeyMetadata;
}

/** Marks the rotation, and returns the warning for the client. Call it before the version is stored. */
export function noteOverwrite(
  context: Pick<RequestContext, "storage" | "mount" | "nowMs">,
  { key: name, json, metadata }: Write,
): string | undefined {
  // A webhook without a delegation has not marked the metadata, but its rotations are among the authors.
  if (!metadata.hadWebhook && !mayBeRotated(metadata.authors)) return undefined;
  const row = ROTATIONS.read(context.storage, name);
  if (row?.webhook === undefined) return undefined;
  const { currentVersion, versions } = metadata;
  const isKnown = versions.get(currentVersion)?.destroyed === false;
  const valueIn = (document: JsonNode): unknown => {
    const node = document.isNull() ? undefined : document.get(row.key);
    return node && JSON.parse(fromUtf8(node.bytes()));
  };
  const written = valueIn(parseJson(json, STORED_JSON_LIMITS).root);
  if (isKnown && isDeepStrictEqual(written, valueIn(KvRows.of(context).document(name, currentVersion))))
    return undefined;
  if (row.overwrittenMs === undefined) {
    ROTATIONS.write(context.storage, name, { ...row, overwrittenMs: Math.floor(context.nowMs) });
  }
  return (
    `This write has ${written === undefined ? "removed" : "changed"} the key ${JSON.stringify(row.key)}, which a rotation ` +
    "with a webhook owns. The receiver has not been told. Rotate the secret, so that both have the same value."
  );
}
