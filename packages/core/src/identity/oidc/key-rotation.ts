/** Rotates the keys that sign tokens when their period is over, and creates the key that is published next. */
import type { Entropy } from "@strongroom/runtime";
import { randomUuid } from "../../common/base62.ts";
import type { CoreJobKind } from "../../jobs/job-owner.ts";
import { readJson } from "../identity-rows.ts";
import type { OidcStore } from "./oidc-store.ts";
import { createPrivate, rotated, type SigningKey } from "./signing-key.ts";

export function keyRotationJobs({ keys }: OidcStore, entropy: Entropy): CoreJobKind {
  return {
    rows: keys.directory,
    subject: (_storage, segment) => ({ paths: [`oidc/key/${decodeURIComponent(segment)}`] }),
    plan(storage, segment) {
      const key = readJson<SigningKey>(storage, keys.directory + segment);
      return key === undefined || key.imported?.paused ? undefined : { dueMs: key.nextRotationMs };
    },
    isLocal: true,
    async run({ store }, segment) {
      const name = decodeURIComponent(segment);
      const algorithm = await store.read((tx) => keys.get(tx, name)?.algorithm);
      if (algorithm === undefined) return;
      const next = await createPrivate(algorithm, randomUuid(entropy));
      await store.write((tx) => {
        const key = keys.get(tx, name);
        if (key?.algorithm !== algorithm || key.imported?.paused || store.nowMs() < key.nextRotationMs) return;
        const { verificationTtlSeconds } = key;
        keys.put(tx, name, rotated(key, { next, nowMs: store.nowMs(), verificationTtlSeconds }));
      });
    },
  };
}
