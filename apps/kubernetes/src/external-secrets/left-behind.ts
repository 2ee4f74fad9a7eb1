/** What external-secrets leaves behind: the Secrets that it has written, and its finalizer. */
import { createHash } from "node:crypto";
import type { WithStatus } from "../cluster/conditions.ts";
import type { KubeObject, KubeSecret, TextMap } from "../cluster/objects.ts";

/** Removing it before the object is deleted would be futile while external-secrets runs and adds it again. */
export const FINALIZER = "externalsecrets.external-secrets.io/externalsecret-cleanup";
const HASH_ANNOTATION = "reconcile.external-secrets.io/data-hash";

/** Older releases of external-secrets set only the annotation. */
export function isLeftBehind({ metadata: { labels, annotations } }: KubeSecret): boolean {
  return labels?.["reconcile.external-secrets.io/managed"] === "true" || annotations?.[HASH_ANNOTATION] !== undefined;
}

/** True if the data is what external-secrets last wrote. */
export function hasCurrentHash({ metadata, data = {} }: KubeSecret): boolean {
  const hash = metadata.annotations?.[HASH_ANNOTATION];
  return (
    hash !== undefined &&
    isHashOf(
      goMap(data, (value) => `[${Buffer.from(value, "base64").join(" ")}]`),
      hash,
    )
  );
}

/**
 * Lists the keys that external-secrets has written for an object, or returns undefined if it has written nothing for it.
 * The manager of the fields is named after the ExternalSecret.
 */
export function keysWrittenFor(owner: KubeObject, { metadata }: KubeSecret): string[] | undefined {
  const { managedFields = [] } = metadata;
  const own = managedFields.filter(
    ({ manager }) => manager === `externalsecrets.external-secrets.io/${owner.metadata.name}`,
  );
  const fields = own.flatMap(({ fieldsV1 }) => Object.keys(fieldsV1?.["f:data"] ?? {}));
  return own.length === 0 ? undefined : fields.filter((field) => field.startsWith("f:")).map((field) => field.slice(2));
}

/**
 * True if the status has the version that external-secrets gives the object as it is now. That version stays, or
 * external-secrets would generate the values anew if it got the object back.
 */
export function hasCurrentVersion({ metadata: { generation, labels, annotations }, status }: WithStatus): boolean {
  const version = status?.["syncedResourceVersion"];
  if (typeof version !== "string" || !version.startsWith(`${generation}-`)) return false;
  return isHashOf(
    `{annotations:${goMap(annotations)} labels:${goMap(labels)}}`,
    version.slice(version.indexOf("-") + 1),
  );
}

/** external-secrets hashes Go's text for a value, in older releases with MD5. */
function isHashOf(text: string, hash: string): boolean {
  return ["sha3-224", "md5"].some((algorithm) => createHash(algorithm).update(text).digest("hex") === hash);
}

function goMap(map: TextMap = {}, format = (value: string): string => value): string {
  const entries = Object.entries(map).sort(([a], [b]) => (a < b ? -1 : 1));
  return `map[${entries.map(([key, value]) => `${key}:${format(value)}`).join(" ")}]`;
}
