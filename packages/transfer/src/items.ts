/** The secrets of KV mounts, and the interfaces through which they are read and written. */
import { hash } from "node:crypto";
import { canonicalJson } from "@strongroom/json/exact";
import type { Failures } from "./failures.ts";
import type { Body } from "./import/kind.ts";

export interface KvMount {
  /** The path of the mount, with a slash at the end. */
  readonly path: string;
  readonly versioned: boolean;
  /** The beginning of `path`, if the mount is in a namespace below that of the command. */
  readonly namespace?: string;
  /** The setting of the mount, if it was read. */
  readonly maxVersions?: number;
}

/** Path of an endpoint of the KV engine; without versions there are no sections. */
export function kvPath({ path, versioned }: KvMount, section: string, name: string): string {
  return versioned ? `${path}${section}/${name}` : `${path}${name}`;
}

/** A secret with all its versions, as `restore/` of the KV engine takes it. */
export interface VersionedSecret {
  readonly name: string;
  readonly created_time: string;
  readonly updated_time: string;
  readonly max_versions: number;
  readonly cas_required: boolean;
  readonly delete_version_after: string;
  readonly custom_metadata: Body | null;
  readonly versions: Readonly<Record<string, Version>>;
  /** The names of further settings with a value, which no copy has. */
  readonly lost?: readonly string[];
}

export interface Version {
  readonly created_time: string;
  readonly deletion_time: string;
  readonly destroyed: boolean;
  /** The `actor`, `entity_id` and `operation` of its author, or null if the source knows none. Exports of the first format lack both. */
  readonly created_by?: Body | null;
  readonly deleted_by?: Body | null;
  /** Absent if it was deleted or destroyed. */
  readonly data?: Body;
  /** The data of a version that was deleted and can be undeleted. Only a snapshot has it. */
  readonly deletedData?: Body;
}

interface PlainSecret {
  readonly name: string;
  readonly data: Body;
}

export type Secret = PlainSecret | VersionedSecret;

/** Returns the numbers of the deleted versions whose data the secret has. */
export function deletedVersionsOf(secret: Secret): readonly number[] {
  if ("data" in secret) return [];
  return Object.entries(secret.versions).flatMap(([number, { deletedData }]) => (deletedData ? Number(number) : []));
}

/** Something that exists at the source and does not arrive. */
export interface LeftOut {
  /** A mount, a policy, or a kind of objects such as "token roles". */
  readonly what: string;
  /** The objects of that kind. */
  readonly names: readonly string[];
  /** Sentences, without the last full stop. */
  readonly reason: string;
  /** The source does not hand it out, so the copy is complete without it. */
  readonly unexportable?: true;
}

export interface Source {
  /** Returns the names of all secrets in a mount. A folder that cannot be listed is added to `unread`. */
  names(mount: KvMount, unread: Failures): Promise<readonly string[]>;
  /** A function for each secret that reads it. Undefined: it was deleted meanwhile. */
  secrets(mount: KvMount, names: readonly string[]): AsyncIterable<ReadSecret>;
}

export interface ReadSecret {
  readonly name: string;
  readonly read: () => Promise<Secret | undefined>;
}

export interface Target {
  /**
   * Replaces nothing, and returns the target's warnings. `exists`: there is a secret with this name, which may lack the
   * newest versions.
   */
  putSecret(mount: KvMount, secret: Secret, exists: boolean): Promise<readonly string[]>;
  /** Writes secrets that do not exist in one request. Returns the warnings of those that it has written, by name. */
  putNewSecrets?(mount: KvMount, secrets: readonly Secret[]): Promise<ReadonlyMap<string, readonly string[]>>;
  /** Returns the names of the secrets that neither end has changed since they were last verified. They are then not read. */
  unchangedAmong?(mount: KvMount, names: readonly string[]): Promise<readonly string[]>;
  /** Is told of each secret that is equal at both ends, with the copy and the `stampOf` of the original. */
  verified?(path: string, copy: Secret, original: Stamp): void;
  /** Completes the transfer, and returns what was stored for comparison. `failed` has the paths that it lacks. */
  finish(failed: readonly string[]): Promise<Pick<Source, "secrets">>;
}

/**
 * A hash of what must be equal at both ends: settings, numbers and data, but not times, which some servers do not take
 * over.
 */
export function digestOf(secret: Secret): string {
  const parts =
    "data" in secret
      ? secret.data
      : {
          settings: [secret.max_versions, secret.cas_required, secret.delete_version_after],
          custom: secret.custom_metadata ?? {},
          versions: Object.fromEntries(Object.entries(secret.versions).map(([n, { data }]) => [n, data ?? null])),
        };
  return hash("sha256", canonicalJson(parts), "base64");
}

/** Stands for the state of a secret at one server. */
export interface Stamp {
  /** Changes with each write. For a secret with versions, it follows from the metadata alone. */
  readonly hash: string;
  /** The time at which the first of the versions with data deletes itself, which changes no metadata. */
  readonly expiresMs: number;
  /** The secret has settings that no copy has, which each transfer reports. */
  readonly isLossy: boolean;
}

export function stampOf(secret: Secret): Stamp {
  if ("data" in secret) return { hash: digestOf(secret), expiresMs: Number.POSITIVE_INFINITY, isLossy: false };
  const all = Object.entries(secret.versions);
  const versions = all.map(([number, one]) => [
    number,
    one.created_time,
    one.deletion_time,
    one.destroyed,
    ...(one.deletedData ? ["with its data"] : []),
  ]);
  const deletions = all.flatMap(([, { data, deletion_time }]) => (data && Date.parse(deletion_time)) || []);
  return {
    hash: hash("sha256", canonicalJson({ ...secret, versions }), "base64"),
    expiresMs: Math.min(...deletions),
    isLossy: secret.lost !== undefined,
  };
}
