/** `rotations/<key>`: how one secret is rotated, or when it is due. The row is apart from the metadata, so a copy has none. */
import { type Delegation, NamedRows } from "@strongroom/logical";
import type { KeyMetadata } from "./key-metadata.ts";

export interface Webhook {
  readonly url: string;
  /** Signs the calls: `whsec_` and the key in base64. */
  readonly secret: string;
  /** PEM; "" for the system's authorities. */
  readonly caCert: string;
  /** Absent from a webhook that was stored in format 1, until a client writes it again. */
  readonly delegation?: Delegation | undefined;
}

export interface RotationRow {
  readonly periodSeconds: number;
  /** The member of the secret that gets a new value; "" if the secret only has a due date. */
  readonly key: string;
  /** "" for the default passwords. */
  readonly passwordPolicy: string;
  readonly webhook?: Webhook | undefined;
  /** The start of the period: the last rotation, or the time at which `key` was chosen. */
  readonly sinceMs: number;
  /** The version that the last rotation wrote; 0 before the first. */
  readonly version: number;
  /** A value that the webhook may have accepted, and the id of its calls. */
  readonly pending?: { readonly value: string; readonly id: string } | undefined;
  /** Until then a node may be calling the webhook, so no other value is sent. */
  readonly busyUntilMs?: number;
  /** Set from the approval of a rotation through a webhook until it has succeeded. The job does not wait for the period then. */
  readonly isRequested?: true | undefined;
  /** The reason why the last attempt failed. */
  readonly error?: string | undefined;
  /** The time of the first write since the last rotation that has changed the key of a webhook. */
  readonly overwrittenMs?: number | undefined;
}

export const ROTATIONS: NamedRows<RotationRow> = new NamedRows({
  folder: "rotations/",
  noun: "rotation",
  format: 3,
  older: { 1: (stored) => stored as RotationRow, 2: (stored) => stored as RotationRow },
});

/** The end of the period. A new version moves a due date, but not a rotation: the client may have changed another key. */
export function dueMsOf({ key, sinceMs, periodSeconds }: RotationRow, metadata: KeyMetadata | undefined): number {
  const writtenMs = metadata?.versions.get(metadata.currentVersion)?.createdMs;
  return (key === "" ? (writtenMs ?? sinceMs) : sinceMs) + periodSeconds * 1000;
}
