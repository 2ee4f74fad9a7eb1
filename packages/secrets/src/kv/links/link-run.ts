/** What both directions need during one run of a link: its transactions, its policies and its audit records. */

import {
  type JobContext,
  LogicalError,
  type LogicalStorage,
  type Mandate,
  type Operation,
  type RequestContext,
} from "@strongroom/logical";
import { StrongroomError } from "@strongroom/runtime";
import { readableVersion } from "../find-version.ts";
import type { KeyMetadata } from "../key-metadata.ts";
import { KvRows } from "../kv-rows.ts";
import { isListed, keepsKnownNames } from "./link-access.ts";
import { digestOf, LINKS, type Link, type LinkedSecret, type Outcome, SECRETS } from "./link-rows.ts";
import type { CloudVault, Listed, Session } from "./vaults/cloud-vault.ts";
import { NAME_RULES } from "./vaults/vault-access.ts";

/** One secret under its names at both ends. */
export interface Pair {
  readonly key: string;
  readonly remoteName: string;
}

/** The vault's listing during a full sync. */
export interface Listing {
  readonly isEmpty: boolean;
  /** Trusts no stamp. */
  readonly isThorough: boolean;
  stampOf(remoteName: string): string | undefined;
}

export interface Direction {
  /** The secrets at the source. */
  pairs(listed: readonly Listed[]): Promise<readonly Pair[]>;
  /** Brings one secret up to date. Throws `SecretProblem`, `DeniedError`, `VaultError`, and errors that end the run. */
  sync(pair: Pair, listing: Listing | undefined): Promise<Outcome>;
}

/** The state of one secret in a transaction. */
export interface Seen extends Pick<RequestContext, "storage" | "mount" | "nowMs" | "client"> {
  readonly metadata: KeyMetadata | undefined;
  /** Identifies the version that a read returns, also across a deletion of the metadata. */
  readonly local: string | undefined;
  readonly linked: LinkedSecret | undefined;
  /** Throws `DeniedError` unless the link has the capability on the secret's data. */
  require(capability: Operation): void;
  /** Throws `DeniedError` unless the link could find the secret by listing folders. */
  requireListed(): void;
  remember(secret: Pick<LinkedSecret, "local" | "stamp" | "written" | "sent" | "releasedMs">): void;
}

/** One secret cannot be synced. The others go on. */
export class SecretProblem extends StrongroomError {
  readonly code = "link_problem";
}

/** The target of a push has a value that this restored cluster does not know. */
export class SecretConflict extends SecretProblem {}

export class DeniedError extends LogicalError {
  readonly capability: Operation;

  constructor(capability: Operation) {
    super("permission_denied", "permission denied");
    this.capability = capability;
  }
}

/** The link was changed, stopped or deleted, so this run must not go on. */
export class LinkChangedError extends StrongroomError {
  readonly code = "link_changed";
}

type Action = "fetch" | "store" | "send" | "remove" | "check";

export class LinkRun {
  readonly work: JobContext;
  readonly name: string;
  readonly link: Link;
  readonly vault: CloudVault;
  /** The `vault` of the secrets that this run remembers. */
  readonly vaultId: string;
  readonly #displayName: string;

  constructor(work: JobContext, name: string, link: Link, vault: CloudVault) {
    this.work = work;
    this.name = name;
    this.link = link;
    this.vault = vault;
    this.#displayName = `link-${name}`;
    // All accounts of AWS share one address, so only the key tells them apart.
    const { endpoint, region, project, accessKey } = link.access;
    this.vaultId = digestOf(JSON.stringify([endpoint, region, project, accessKey]));
  }

  /** Throws `LinkChangedError`, like all transactions of the run. */
  write<T>(body: (storage: LogicalStorage) => T): Promise<T> {
    return this.work.write((storage) => body(this.#current(storage)));
  }

  /** The session for calls to the vault. Each call is checked anew, since the vault decides how long the one before takes. */
  session(admit: () => Promise<unknown> = () => this.#mandated("readAs", () => undefined)): Session {
    return { signal: this.work.signal, memory: this.work.memory, admit };
  }

  /** Runs a transaction on one secret, with the link's policies as they are in it. */
  withSecret<T>(mode: "readAs" | "writeAs", pair: Pair, body: (seen: Seen) => T): Promise<T> {
    const { mount } = this.work;
    const row = `${this.link.id}/${this.digestOf(pair.remoteName)}`;
    return this.#mandated(mode, (storage, mandate) => {
      const context = { storage, mount, nowMs: this.work.nowMs() };
      const metadata = KvRows.of(context).metadata(pair.key);
      const linked = SECRETS.read(storage, row);
      return body({
        ...context,
        client: { displayName: this.#displayName, entityId: "" },
        metadata,
        local: localVersion(metadata, context.nowMs),
        linked,
        require(capability) {
          if (mandate.permission(`${mount.path}data/${pair.key}`, capability) !== "always")
            throw new DeniedError(capability);
        },
        requireListed: () => {
          const isKnown = keepsKnownNames(this.link) && linked?.key === pair.key;
          if (!isKnown && !isListed(mandate, mount, this.link, pair.key)) throw new DeniedError("list");
        },
        remember: ({ local, stamp, written, sent, releasedMs = linked?.releasedMs }) => {
          const secret = { ...pair, vault: this.vaultId, local, stamp, written, sent, releasedMs };
          if (JSON.stringify(secret) !== JSON.stringify(linked)) SECRETS.write(storage, row, secret);
        },
      });
    });
  }

  /** Performs a step on one secret between its two audit records. */
  audited<T>({ key, remoteName }: Pair, operation: Operation, action: Action, perform: () => Promise<T>): Promise<T> {
    const step = { operation, path: `data/${key}`, isDenied: action === "check" };
    return this.work.audited({ ...step, ...this.#actor({ action, remote_name: remoteName }) }, perform);
  }

  /** Performs a whole sync between its two audit records. */
  auditedSync<T>(perform: () => Promise<T>): Promise<T> {
    return this.work.audited({ operation: "update", path: `links/${this.name}/sync`, ...this.#actor({}) }, perform);
  }

  /** The same for all spellings that the vault takes for one name. */
  digestOf(remoteName: string): string {
    return digestOf(NAME_RULES[this.link.access.service].ignoresCase ? remoteName.toLowerCase() : remoteName);
  }

  #actor(more: Readonly<Record<string, string>>) {
    const { direction, access, delegation } = this.link;
    const metadata = new Map(Object.entries({ direction, service: access.service, ...more }));
    return { actor: this.#displayName, delegation, metadata };
  }

  #mandated<T>(mode: "readAs" | "writeAs", body: (storage: LogicalStorage, mandate: Mandate) => T): Promise<T> {
    return this.work[mode](this.link.delegation, (storage, mandate) => {
      if (mandate.stopped !== undefined) throw new LinkChangedError("the link was stopped");
      return body(this.#current(storage), mandate);
    });
  }

  #current(storage: LogicalStorage): LogicalStorage {
    const now = LINKS.read(storage, this.name);
    if (now?.id === this.link.id && now.revision === this.link.revision) return storage;
    throw new LinkChangedError("the link was changed or deleted");
  }
}

export function localVersion(metadata: KeyMetadata | undefined, nowMs: number): string | undefined {
  const number = readableVersion(metadata, nowMs);
  return number === undefined ? undefined : `${number}@${Math.floor(metadata?.versions.get(number)?.createdMs ?? 0)}`;
}

/** True if neither end has changed since the secret was last synced. Without a listing, only the local end counts. */
export function isInStep({ vaultId }: LinkRun, { linked, local }: Seen, listing: Listing | undefined): boolean {
  if (linked?.vault !== vaultId || local === undefined || linked.local !== local) return false;
  if (listing === undefined) return true;
  return !listing.isThorough && linked.stamp !== undefined && linked.stamp === listing.stampOf(linked.remoteName);
}
