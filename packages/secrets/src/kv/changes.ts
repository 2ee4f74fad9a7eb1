/** The changes that the engine announces to watchers, under the names of Vault's events. */
import { type ChangeKind, RawJson, type RequestContext, type SecretChange, type Watchable } from "@strongroom/logical";
import { isDeleted } from "./find-version.ts";
import type { KeyMetadata } from "./key-metadata.ts";

export const WATCH_PLAIN: Watchable = { family: "kv-v1", dataPrefix: "" };

export const WATCH_VERSIONED: Watchable = {
  family: "kv-v2",
  dataPrefix: "data/",
  endpointPrefix: (operation) => `${operation.split("-", 1)[0]}/`,
  valueIn: (data) => (data instanceof RawJson ? undefined : data["data"]),
};

/** A secret's metadata around an operation; undefined where the secret does not exist. */
interface Transition {
  readonly name: string;
  readonly operation: string;
  readonly before: KeyMetadata | undefined;
  readonly after: KeyMetadata | undefined;
}

export function announce({ storage, nowMs }: Pick<RequestContext, "storage" | "nowMs">, transition: Transition): void {
  storage.announce?.([changeOf(transition, nowMs)], nowMs);
}

export function changeOf({ name, operation, before, after }: Transition, nowMs: number): SecretChange {
  if (after === undefined) return { name, operation, kind: "delete" };
  const kind = kindOf(readableVersion(before, nowMs), readableVersion(after, nowMs));
  return { name, operation, kind, version: after.currentVersion, oldestVersion: after.oldestVersion };
}

function kindOf(before: number | undefined, after: number | undefined): ChangeKind {
  if (before === after) return "metadata";
  return after === undefined ? "delete" : "put";
}

/** The version that a read returns, if any. */
export function readableVersion(metadata: KeyMetadata | undefined, nowMs: number): number | undefined {
  const current = metadata?.versions.get(metadata.currentVersion);
  return current === undefined || current.destroyed || isDeleted(current, nowMs) ? undefined : metadata?.currentVersion;
}
