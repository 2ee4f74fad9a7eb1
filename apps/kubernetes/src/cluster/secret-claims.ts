/**
 * Which object has written which part of a Secret. The Secret itself records this in an annotation, so that a key that
 * is no longer wanted can be removed, and the keys, labels and annotations of others stay.
 */
import { isRecord, isTextList } from "@strongroom/cloud/kubernetes";
import { parseObject } from "@strongroom/network/provider";
import type { KubeObject, KubeSecret } from "./objects.ts";

/** Marks the Secrets that the controller watches. */
export const MANAGED_LABEL = "strongroom.io/managed";
/** `KIND/NAME` of the object that may replace the Secret's data. */
export const OWNER_ANNOTATION = "strongroom.io/owner";
export const CLAIMS_ANNOTATION = "strongroom.io/claims";

export interface Claim {
  readonly data: readonly string[];
  readonly labels: readonly string[];
  readonly annotations: readonly string[];
}

/** Returns `KIND/NAME`, which identifies a writer within its namespace. */
export function writerOf({ kind, metadata }: Pick<KubeObject, "kind"> & { metadata: { name: string } }): string {
  return `${kind}/${metadata.name}`;
}

/** Returns the claims by their writers. An annotation that was damaged claims nothing. */
export function claimsOf(secret: KubeSecret | undefined): Map<string, Claim> {
  const parsed = parseObject(Buffer.from(secret?.metadata.annotations?.[CLAIMS_ANNOTATION] ?? "{}"));
  const isClaim = (entry: [string, unknown]): entry is [string, Claim] => {
    const [, claim] = entry;
    return isRecord(claim) && [claim["data"], claim["labels"], claim["annotations"]].every(isTextList);
  };
  return new Map(Object.entries(isRecord(parsed) ? parsed : {}).filter(isClaim));
}

/** Returns the writer that owns the Secret: its controller, or else the one that the annotation names. */
export function ownerOf({ metadata }: KubeSecret): string | undefined {
  const reference = metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (reference === undefined) return metadata.annotations?.[OWNER_ANNOTATION];
  return writerOf({ kind: reference.kind, metadata: reference });
}
