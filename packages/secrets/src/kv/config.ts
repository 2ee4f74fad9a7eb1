/**
 * The settings of one mount, and their row: format (2 or 3), cas_required, delete_version_after disabled, max_versions (u32),
 * delete_version_after in seconds (u48), and max_age in seconds (u48). Format 3 sets greater_max_versions_wins.
 */
import { assert, ByteReader, ByteWriter } from "@strongroom/runtime";

export interface KvConfig {
  /** 0: `DEFAULT_MAX_VERSIONS`. */
  readonly maxVersions: number;
  /** A secret's own limit counts only if it is greater than the mount's, as in Vault. */
  readonly greaterMaxVersionsWins?: boolean;
  readonly casRequired: boolean;
  /** 0: never. -1: never, whatever the secret's own setting. */
  readonly deleteVersionAfterSeconds: number;
  /** The age at which `sys/expiring` lists a secret that has no date of its own; 0: never. */
  readonly maxAgeSeconds: number;
}

export const DEFAULT_CONFIG: KvConfig = {
  maxVersions: 0,
  casRequired: false,
  deleteVersionAfterSeconds: 0,
  maxAgeSeconds: 0,
};

const FORMAT_WITHOUT_MAX_AGE = 1;
const FORMAT = 2;
const FORMAT_WITH_GREATER_LIMIT = 3;

export function encodeConfig(config: KvConfig): Uint8Array {
  const disabled = config.deleteVersionAfterSeconds < 0;
  return new ByteWriter(24)
    .u8(config.greaterMaxVersionsWins ? FORMAT_WITH_GREATER_LIMIT : FORMAT)
    .u8(config.casRequired ? 1 : 0)
    .u8(disabled ? 1 : 0)
    .u32(config.maxVersions)
    .u48(disabled ? 0 : config.deleteVersionAfterSeconds)
    .u48(config.maxAgeSeconds)
    .finish();
}

export function decodeConfig(row: Uint8Array): KvConfig {
  const reader = new ByteReader(row);
  const format = reader.u8();
  assert(
    format >= FORMAT_WITHOUT_MAX_AGE && format <= FORMAT_WITH_GREATER_LIMIT,
    "the settings of a kv mount have an unknown format",
  );
  const casRequired = reader.u8() === 1;
  const disabled = reader.u8() === 1;
  const maxVersions = reader.u32();
  const seconds = reader.u48();
  const maxAgeSeconds = format === FORMAT_WITHOUT_MAX_AGE ? 0 : reader.u48();
  return {
    maxAgeSeconds,
    maxVersions,
    casRequired,
    deleteVersionAfterSeconds: disabled ? -1 : seconds,
    ...(format === FORMAT_WITH_GREATER_LIMIT && { greaterMaxVersionsWins: true }),
  };
}
