/** Copies the secrets of a cloud vault into a folder. */

import { checkBodyPath } from "@strongroom/logical";
import { asError, equalBytes } from "@strongroom/runtime";
import { deleteVersions } from "../change-versions.ts";
import { newKeyMetadata } from "../key-metadata.ts";
import { KvRows } from "../kv-rows.ts";
import { referenceOf } from "../references/reference-rows.ts";
import { checkKey } from "../secret-key.ts";
import { checkSize } from "../size.ts";
import { writeVersion } from "../write-version.ts";
import type { Outcome } from "./link-rows.ts";
import {
  type Direction,
  isInStep,
  type LinkRun,
  type Listing,
  localVersion,
  type Pair,
  SecretProblem,
  type Seen,
} from "./link-run.ts";
import { toLocal } from "./link-values.ts";
import type { Listed } from "./vaults/cloud-vault.ts";

export class Mirror implements Direction {
  readonly #run: LinkRun;

  constructor(run: LinkRun) {
    this.#run = run;
  }

  pairs(listed: readonly Listed[]): Promise<readonly Pair[]> {
    const { folder, prefix } = this.#run.link;
    const names = new Set(listed.map(({ name }) => name));
    const keyOf = (name: string): string => {
      const rest = name.slice(prefix.length);
      // A name that keeps its slash fails, so that two secrets never write one key in turn.
      return folder + (rest.startsWith("/") && !names.has(prefix + rest.slice(1)) ? rest.slice(1) : rest);
    };
    return Promise.resolve(listed.map(({ name }) => ({ key: keyOf(name), remoteName: name })));
  }

  async sync(pair: Pair, listing: Listing | undefined): Promise<Outcome> {
    const run = this.#run;
    asProblem(() => checkBodyPath(checkKey(pair.key)));
    const isDone = await run.withSecret("readAs", pair, (seen) => {
      this.#admit(seen, pair);
      return isInStep(run, seen, listing);
    });
    if (isDone) return "unchanged";
    const remote = await run.audited(pair, "read", "fetch", () => run.vault.read(pair.remoteName, run.session()));
    if (remote === undefined) return run.link.deletes ? this.#remove(pair, listing) : "unchanged";
    const json = toLocal(remote.bytes, run.link.values);
    asProblem(() => checkSize(json));
    const stamp = remote.stamp ?? listing?.stampOf(pair.remoteName);
    const operation = await run.withSecret("writeAs", pair, (seen) => {
      const { metadata, local, linked } = seen;
      const needed = this.#admit(seen, pair);
      if (metadata === undefined || local === undefined) return needed;
      if (!equalBytes(KvRows.of(seen).data(pair.key, metadata.currentVersion), json)) return needed;
      seen.remember({ local, stamp, written: linked?.written });
      return undefined;
    });
    if (operation === undefined) return "unchanged";
    await run.audited(pair, operation, "store", () =>
      run.withSecret("writeAs", pair, (seen) => {
        this.#admit(seen, pair);
        const metadata = seen.metadata ?? newKeyMetadata(seen.nowMs);
        writeVersion(seen, { key: pair.key, json, metadata, operation: "data-write" });
        const local = localVersion(KvRows.of(seen).metadata(pair.key), seen.nowMs);
        seen.remember({ local, stamp, written: local });
      }),
    );
    return "written";
  }

  /** Returns the operation that a write would be. Throws unless the link may do it. */
  #admit(seen: Seen, { key }: Pair): "create" | "update" {
    const { metadata, linked } = seen;
    const operation = metadata === undefined ? "create" : "update";
    seen.require(operation);
    if (referenceOf(seen.storage, key) !== undefined) {
      throw new SecretProblem("the secret follows another one: remove its reference to let the link write it");
    }
    if (linked !== undefined || (metadata?.currentVersion ?? 0) === 0 || this.#run.link.overwrites) return operation;
    throw new SecretProblem(
      "the folder has a secret of this name that the link has not written: set overwrite to replace it",
    );
  }

  /** The vault has said of this very secret that it is gone. */
  async #remove(pair: Pair, listing: Listing | undefined): Promise<Outcome> {
    const run = this.#run;
    const isOwn = ({ linked, local }: Seen): boolean =>
      local !== undefined && linked?.written === local && linked.vault === run.vaultId;
    const isWanted = await run.withSecret("writeAs", pair, (seen) => {
      if (isOwn(seen)) seen.require("delete");
      else if (seen.linked !== undefined) seen.remember({});
      return isOwn(seen);
    });
    if (!isWanted) return "unchanged";
    // Credentials of another account would find every secret gone.
    if (listing?.isEmpty !== false) throw new SecretProblem("the vault lists no secret at all, so none is deleted");
    // One read may be stale.
    if ((await run.vault.read(pair.remoteName, run.session())) !== undefined) return "unchanged";
    return run.audited(pair, "delete", "remove", () =>
      run.withSecret("writeAs", pair, (seen) => {
        if (!isOwn(seen)) return "unchanged";
        seen.require("delete");
        const numbers = new Set([seen.metadata?.currentVersion ?? 0]);
        deleteVersions(seen, { operation: "delete", key: pair.key, numbers });
        seen.remember({});
        return "deleted";
      }),
    );
  }
}

function asProblem(check: () => void): void {
  try {
    check();
  } catch (error) {
    throw new SecretProblem(`it cannot become a KV secret: ${asError(error).message}`);
  }
}
