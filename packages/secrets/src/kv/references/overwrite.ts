/** Notices a write that changes a key which follows another secret. */
import { parseJson, STORED_JSON_LIMITS } from "@strongroom/logical";
import { memberOf, type Reference, valueDigest } from "./reference-rows.ts";

/** Returns the warning for the client. It looks at no source, since the reference may have lost the right to read it. */
export function overwriteWarnings({ keys }: Reference, json: Uint8Array): readonly string[] {
  const written = parseJson(json, STORED_JSON_LIMITS).root;
  const changed = keys.filter(({ key, digest }) => valueDigest(memberOf(written, key)) !== digest);
  if (changed.length === 0) return [];
  const names = changed.map(({ key }) => JSON.stringify(key)).join(", ");
  return [
    `This write has changed or removed keys that follow other secrets: ${names}. Their reference restores them as soon as ` +
      "it can. Change the source, or remove the reference.",
  ];
}
