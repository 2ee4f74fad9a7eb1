/** Lists of secrets. An engine with versions also lists a secret whose current version is deleted, and marks it on request. */
import { listingOf } from "./queries.ts";
import type { Call } from "./request.ts";

export const MARK_DELETED = { mark_deleted: true } as const;

export interface DeletionMark {
  readonly deleted?: boolean;
}

export interface SecretListing {
  readonly names: readonly string[];
  /** Those whose current version is deleted or destroyed. */
  readonly deleted: readonly string[];
}

export async function listSecrets(path: string, hasVersions: boolean, call: Partial<Call>): Promise<SecretListing> {
  const query = hasVersions ? MARK_DELETED : {};
  const { keys, key_info: info = {} } = await listingOf<DeletionMark>(path, { ...call, query });
  return { names: keys, deleted: Object.keys(info).filter((name) => info[name]?.deleted) };
}
