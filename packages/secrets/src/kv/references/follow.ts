/** Makes a follower take the values of its sources. */
import { isDeepStrictEqual } from "node:util";
import type { RequestContext, StandingScope } from "@strongroom/logical";
import { newKeyMetadata } from "../key-metadata.ts";
import { KvRows } from "../kv-rows.ts";
import { writeVersion } from "../write-version.ts";
import type { Comparison } from "./compare.ts";
import { REFERENCES, type Reference } from "./reference-rows.ts";

/** Writes the version that the comparison asks for, and stores the reference as checked. The caller has checked the permissions. */
export function follow(
  context: StandingScope & Pick<RequestContext, "client">,
  name: string,
  { delegation }: Reference,
  { keys, json }: Pick<Comparison, "keys" | "json">,
): void {
  const { storage, nowMs } = context;
  if (json !== undefined) {
    const metadata = KvRows.of(context).metadata(name) ?? newKeyMetadata(nowMs);
    const operation = metadata.currentVersion === 0 ? "data-write" : "data-patch";
    writeVersion(context, { key: name, json, metadata, operation, how: "reference" });
  }
  const checked = { keys, delegation };
  if (!isDeepStrictEqual(REFERENCES.read(storage, name), checked)) REFERENCES.write(storage, name, checked);
}
