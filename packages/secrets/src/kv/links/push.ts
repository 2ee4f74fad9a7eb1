/** Copies the secrets of a folder to a cloud vault. */

import { refused } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { KvRows } from "../kv-rows.ts";
import { digestOf, type Outcome, predates, STATES } from "./link-rows.ts";
import {
  type Direction,
  isInStep,
  type LinkRun,
  type Listing,
  localVersion,
  type Pair,
  SecretConflict,
  SecretProblem,
  type Seen,
} from "./link-run.ts";
import { toRemote } from "./link-values.ts";
import { type Described, MAX_SECRETS } from "./vaults/cloud-vault.ts";
import { NAME_RULES } from "./vaults/vault-access.ts";

const CHANGED_TARGET =
  "it has changed in the vault since the restored moment: write that value here, or replace it by a sync with overwrite_changed";

export class Push implements Direction {
  readonly #run: LinkRun;
  /** The tag of the secrets that the link creates. A link that is created again under its name finds them again. */
  readonly #owner: string;

  constructor(run: LinkRun) {
    this.#run = run;
    this.#owner = digestOf(`${run.work.mount.uuid}/${run.name}`);
  }

  async pairs(): Promise<readonly Pair[]> {
    const { work, link } = this.#run;
    const names = await work.read((storage) => KvRows.of({ storage, mount: work.mount }).scan(link.folder, {}));
    if (names.length > MAX_SECRETS)
      throw refused(`the folder has more than ${MAX_SECRETS} secrets: link its subfolders`);
    return names.map((name) => this.pairOf(link.folder + name));
  }

  pairOf(key: string): Pair {
    const { folder, prefix, access } = this.#run.link;
    const { separator, forbidden } = NAME_RULES[access.service];
    const segments = key.slice(folder.length).split("/");
    return { key, remoteName: prefix + segments.map((segment) => segment.replace(forbidden, "-")).join(separator) };
  }

  async sync(pair: Pair, listing: Listing | undefined): Promise<Outcome> {
    const run = this.#run;
    const step = await run.withSecret("readAs", pair, (seen) => {
      const { local, linked } = seen;
      const isHolder = linked?.key === pair.key;
      const written = isHolder && run.link.deletes && linked.vault === run.vaultId ? linked.written : undefined;
      if (local === undefined && written === undefined) return undefined;
      seen.require("read");
      if (local === undefined && written !== undefined) return { action: "remove", written } as const;
      seen.requireListed();
      return isHolder && isInStep(run, seen, listing) && !this.#mayBeOlder(seen)
        ? undefined
        : ({ action: "send" } as const);
    });
    if (step === undefined) return "unchanged";
    return run.audited(pair, "read", step.action, () =>
      step.action === "send" ? this.#send(pair, listing?.stampOf(pair.remoteName)) : this.#remove(pair, step.written),
    );
  }

  async #send(pair: Pair, stamp: string | undefined): Promise<Outcome> {
    const run = this.#run;
    const { vault, link } = run;
    const { key, remoteName } = pair;
    const { maxLength, maxValueBytes } = NAME_RULES[link.access.service];
    if (remoteName.length > maxLength)
      throw new SecretProblem(`its name in the vault would have more than ${maxLength} characters`);
    const source = await run.withSecret("writeAs", pair, (seen) => {
      const { metadata, local } = seen;
      if (metadata === undefined || local === undefined) return undefined;
      requireSendable(seen);
      this.#claim(pair, seen);
      const bytes = toRemote(KvRows.of(seen).data(key, metadata.currentVersion), link.values);
      return { local, bytes, mayBeOlder: this.#mayBeOlder(seen), known: seen.linked?.sent ?? seen.linked?.written };
    });
    if (source === undefined) return "unchanged";
    const { local, bytes, mayBeOlder, known } = source;
    if (bytes.length > maxValueBytes) throw new SecretProblem(`the vault takes at most ${maxValueBytes} bytes`);
    const session = run.session(() => run.withSecret("readAs", pair, requireSendable));
    const existing = await vault.describe(remoteName, session);
    const isOwn = this.#admit(existing);
    const current = existing && (await vault.read(remoteName, session));
    const isEqual = current !== undefined && equalBytes(current.bytes, bytes);
    if (mayBeOlder && !isEqual && current?.version !== known) throw new SecretConflict(CHANGED_TARGET);
    const version = isEqual
      ? current.version
      : await vault.write(remoteName, { bytes, owner: this.#owner, existing }, session);
    await run.withSecret("writeAs", pair, (seen) =>
      seen.remember({
        local,
        stamp: isEqual ? stamp : undefined,
        written: isOwn ? version : undefined,
        sent: version,
        releasedMs: run.work.releasedMs,
      }),
    );
    return isEqual ? "unchanged" : "written";
  }

  /**
   * True if the secret and the link come from before a restore, and the target was not compared since. The old cluster may
   * have pushed a newer value after the restored moment.
   */
  #mayBeOlder({ storage, metadata, linked }: Seen): boolean {
    const { work, name } = this.#run;
    const { releasedMs } = work;
    if (releasedMs === undefined || metadata === undefined || linked?.releasedMs === releasedMs) return false;
    return metadata.createdMs <= releasedMs && predates(STATES.require(storage, name), releasedMs);
  }

  /** Of several secrets with one name in the vault, the first keeps it while it exists. */
  #claim({ key, remoteName }: Pair, seen: Seen): void {
    const holder = seen.linked?.key;
    if (holder === key) return;
    if (holder !== undefined && localVersion(KvRows.of(seen).metadata(holder), seen.nowMs) !== undefined) {
      throw new SecretProblem(
        `another secret of the folder has the name ${remoteName} in the vault: rename one of them`,
      );
    }
    seen.remember({});
  }

  /** Returns true if the link has created the secret or is about to. Throws unless it may write it. */
  #admit(existing: Described | undefined): boolean {
    if (existing === undefined || existing.owner === this.#owner) return true;
    if (existing.owner !== undefined)
      throw new SecretProblem(
        "another link writes this secret of the vault: remove its tag strongroom-link to take it over",
      );
    if (existing.isDeleted)
      throw new SecretProblem("the vault has a deleted secret of this name: restore it or let it expire");
    if (this.#run.link.overwrites) return false;
    throw new SecretProblem(
      "the vault has a secret of this name that the link has not created: set overwrite to replace its value",
    );
  }

  async #remove(pair: Pair, written: string): Promise<Outcome> {
    const run = this.#run;
    const [{ vault }, session] = [run, run.session()];
    const hasWritten = async (): Promise<boolean> =>
      (await vault.describe(pair.remoteName, session))?.owner === this.#owner &&
      (await vault.read(pair.remoteName, session))?.version === written;
    // The link forgets a secret that is not its own, so one stale read must not decide that.
    const isOwn = (await hasWritten()) || (await hasWritten());
    // The secret is forgotten as current first. If it returns during or after an interrupted deletion, it is sent again.
    const isGone = await run.withSecret("writeAs", pair, (seen) => {
      seen.require("read");
      seen.remember({ written });
      return seen.local === undefined;
    });
    if (!isGone) return "unchanged";
    if (isOwn) await vault.retire(pair.remoteName, written, session);
    await run.withSecret("writeAs", pair, (seen) => seen.remember({}));
    return isOwn ? "deleted" : "unchanged";
  }
}

function requireSendable(seen: Seen): void {
  seen.require("read");
  seen.requireListed();
}
