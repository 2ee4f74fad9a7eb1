/** The number of versions kept and their lifetime, from the settings of the mount and the secret. */
import { LogicalError } from "@strongroom/logical";
import { LIMITS } from "@strongroom/storage";
import type { KvConfig } from "./config.ts";
import type { KeyMetadata } from "./key-metadata.ts";

const DEFAULT_MAX_VERSIONS = 10;

/** One command must be able to drop every version of a secret, with room for the rest of its request. */
const MAX_MAX_VERSIONS = LIMITS.mutations - 96;

/** The key's own setting, or the mount's if the key has none. With `greaterMaxVersionsWins`, it is the greater one. */
export function versionsKept(config: KvConfig, metadata: KeyMetadata): number {
  if (config.greaterMaxVersionsWins && config.maxVersions > metadata.maxVersions) return config.maxVersions;
  return metadata.maxVersions || config.maxVersions || DEFAULT_MAX_VERSIONS;
}

/**
 * The number of versions that a copied or restored secret keeps. A smaller setting of the key takes effect at its next
 * write, as it would have at the source.
 */
export function historyKept(config: KvConfig, metadata: KeyMetadata): number {
  return Math.max(metadata.maxVersions, config.maxVersions || DEFAULT_MAX_VERSIONS);
}

/** The deletion time of a version created (or undeleted) at `fromMs`. 0: never. */
export function deletionTimeMs(config: KvConfig, metadata: KeyMetadata, fromMs: number): number {
  const mount = config.deleteVersionAfterSeconds;
  const key = metadata.deleteVersionAfterSeconds;
  if (mount < 0 || (mount === 0 && key === 0)) return 0;
  const seconds = mount === 0 ? key : key === 0 ? mount : Math.min(mount, key);
  return fromMs + seconds * 1000;
}

/** True if some secret may keep fewer versions under the `changed` settings, or keep them for a shorter time. */
export function keepsLess(old: KvConfig, changed: KvConfig): boolean {
  const kept = ({ maxVersions }: KvConfig): number => maxVersions || DEFAULT_MAX_VERSIONS;
  const least = (config: KvConfig): number => (config.greaterMaxVersionsWins ? config.maxVersions : 0);
  const [before, after] = [old.deleteVersionAfterSeconds, changed.deleteVersionAfterSeconds];
  const expiresSooner = before < 0 ? after >= 0 : after > 0 && (before === 0 || after < before);
  return kept(changed) < kept(old) || least(changed) < least(old) || expiresSooner;
}

/** Validates a client's setting. */
export function checkMaxVersions(maxVersions: number): number {
  if (maxVersions < 0) throw new LogicalError("invalid_request", "max_versions cannot be negative");
  if (maxVersions > MAX_MAX_VERSIONS) {
    throw new LogicalError("invalid_request", `max_versions may be at most ${MAX_MAX_VERSIONS}`);
  }
  return maxVersions;
}
