import { canonicalJson } from "@strongroom/json/exact";
import { BatchWriter } from "./batch-writer.ts";
import { BatchingSource } from "./batching-source.ts";
import { type Body, put } from "./import/kind.ts";
import {
  deletedVersionsOf,
  type KvMount,
  kvPath,
  type Secret,
  type Source,
  type Target,
  type Version,
  type VersionedSecret,
} from "./items.ts";
import type { PacedApi } from "./paced-api.ts";
import type { ServerSource } from "./server-source.ts";

const DEFAULT_MAX_VERSIONS = 10;

export class ServerTarget implements Target {
  /** Reads what the target has. */
  protected readonly server: ServerSource;
  readonly #api: PacedApi;
  readonly #batches: BatchWriter;
  /** False once a server has turned out to have no `restore/`, as Vault and OpenBao. */
  #restores: boolean;

  constructor(api: PacedApi, { restores = true }: { readonly restores?: boolean } = {}) {
    this.server = new BatchingSource(api);
    this.#api = api;
    this.#batches = new BatchWriter({ call: (request) => api.callOnce(request) });
    this.#restores = restores;
  }

  async putSecret(mount: KvMount, secret: Secret, exists: boolean): Promise<readonly string[]> {
    if ("data" in secret) {
      if (!exists) await put(this.#api, kvPath(mount, "data", secret.name), secret.data);
      return [];
    }
    if (!exists) return this.#create(mount, secret);
    const current = await this.continuable(mount, secret);
    if (current === 0) await put(this.#api, kvPath(mount, "metadata", secret.name), settingsOf(secret));
    return current === undefined ? [] : this.#continue(mount, secret, current);
  }

  async putNewSecrets(mount: KvMount, all: readonly Secret[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const secrets = all.filter((secret) => !exceedsLimit(mount, secret));
    const writes = secrets.map(
      (secret) => [kvPath(mount, "restore", secret.name), "data" in secret ? secret.data : historyOf(secret)] as const,
    );
    const results = await this.#batches.write(new Map(writes));
    return new Map(results && secrets.map(({ name }, index) => [name, results[index]?.warnings ?? []]));
  }

  /** Makes the secret `found` equal to `secret`. Its versions stay if the source continues them. */
  protected async replaceSecret(mount: KvMount, secret: Secret, found: Secret): Promise<readonly string[]> {
    if ("data" in secret || "data" in found) {
      await put(this.#api, kvPath(mount, "data", secret.name), "data" in secret ? secret.data : {});
      return [];
    }
    const path = kvPath(mount, "metadata", secret.name);
    const continues = Object.entries(found.versions).every(([number, { data, destroyed, created_time }]) => {
      const version = secret.versions[number];
      const wanted = version?.data ?? version?.deletedData;
      // Only a new history can have the time and the author of a deletion. The data of a deleted version cannot be read
      // here, so its time must show that it is the same one.
      if (version?.deletedData) {
        return data === undefined && !destroyed && Date.parse(created_time) === Date.parse(version.created_time);
      }
      return wanted === undefined
        ? Number(number) <= lastVersion(secret)
        : canonicalJson(data ?? null) === canonicalJson(wanted);
    });
    if (continues) {
      await put(this.#api, path, settingsOf(secret));
      const warnings = await this.#continue(mount, secret, lastVersion(found));
      // If a limit has changed meanwhile, the source has dropped other versions.
      const copy = (await this.server.withoutVersions(mount, secret.name)) as VersionedSecret | undefined;
      if (Object.keys(copy?.versions ?? {}).join() === Object.keys(secret.versions).join()) return warnings;
    }
    await this.#api.call({ method: "DELETE", path });
    return this.#create(mount, secret);
  }

  async finish(): Promise<Source> {
    return this.server;
  }

  async #create(mount: KvMount, secret: VersionedSecret): Promise<readonly string[]> {
    const { name } = secret;
    const room = exceedsLimit(mount, secret) && { max_versions: Object.keys(secret.versions).length };
    const warnings = await this.#restore(kvPath(mount, "restore", name), { ...historyOf(secret), ...room }, []);
    if (room || warnings === undefined) await put(this.#api, kvPath(mount, "metadata", name), settingsOf(secret));
    if (warnings !== undefined) return warnings;
    await this.#writeVersions(mount, secret, 0);
    await this.#endVersions(mount, secret);
    return [];
  }

  /** Adds the versions after `current`, which the secret lacks after an interruption or a change at the source. */
  async #continue(mount: KvMount, secret: VersionedSecret, current: number): Promise<readonly string[]> {
    const numbers = Array.from({ length: Math.max(0, lastVersion(secret) - current) }, (_, i) => current + 1 + i);
    const versions = Object.fromEntries(numbers.map((number) => [number, restorable(secret.versions[number])]));
    const body = { continues: true, versions, updated_time: secret.updated_time };
    // A token without sudo gets 403.
    const warnings =
      numbers.length === 0 ? [] : await this.#restore(kvPath(mount, "restore", secret.name), body, [403]);
    if (warnings === undefined) await this.#writeVersions(mount, secret, current);
    await this.#endVersions(mount, secret);
    return warnings ?? [];
  }

  /** Writes versions with their times. Returns the warnings, or undefined if they must be written one by one. */
  async #restore(path: string, body: object, refusals: readonly number[]): Promise<readonly string[] | undefined> {
    if (!this.#restores) return undefined;
    const request = { method: "PUT", path, body: JSON.stringify(body) } as const;
    // 413: the versions are too large for one request.
    const { status, json } = await this.#api.call(request, [404, 405, 413, ...refusals]);
    if (status === 404 || status === 405) this.#restores = false;
    return status < 300 ? (json?.warnings ?? []) : undefined;
  }

  /** Writes version after version, so that they keep their numbers. */
  async #writeVersions(mount: KvMount, secret: VersionedSecret, current: number): Promise<void> {
    const path = kvPath(mount, "data", secret.name);
    const last = lastVersion(secret);
    for (let number = current + 1; number <= last; number++) {
      const data = restorable(secret.versions[number]).data ?? {};
      await put(this.#api, path, { data, options: { cas: number - 1 } });
    }
  }

  /** Destroys the versions without data, and deletes those that can be undeleted at the source. */
  async #endVersions(mount: KvMount, secret: VersionedSecret): Promise<void> {
    const { name, versions } = secret;
    const gone = Object.entries(versions).flatMap(([number, one]) => (restorable(one).data ? [] : Number(number)));
    if (gone.length > 0) await put(this.#api, kvPath(mount, "destroy", name), { versions: gone });
    const deleted = deletedVersionsOf(secret);
    if (deleted.length > 0) await put(this.#api, kvPath(mount, "delete", name), { versions: deleted });
  }

  /** The number of versions that were written before. Undefined if the secret is another one. */
  protected async continuable(mount: KvMount, secret: VersionedSecret): Promise<number | undefined> {
    const found = (await this.server.secret(mount, secret.name)) as VersionedSecret | undefined;
    const isEqual = Object.entries(found?.versions ?? {}).every(
      ([number, { data = {} }]) => canonicalJson(data) === canonicalJson(secret.versions[number]?.data ?? {}),
    );
    return isEqual ? (found ? lastVersion(found) : 0) : undefined;
  }
}

/** Returns the body for `restore/`. */
function historyOf(secret: VersionedSecret): object {
  const { name: _, lost: __, ...body } = secret;
  const versions = Object.entries(secret.versions).map(([number, version]) => [number, restorable(version)]);
  return { ...body, versions: Object.fromEntries(versions) };
}

/** `restore/` takes a deleted version as one with data and a time of deletion. */
function restorable({ deletedData, ...version }: Partial<Version> = {}): Partial<Version> {
  return { ...version, ...(deletedData && { data: deletedData }) };
}

function settingsOf({ max_versions, cas_required, delete_version_after, custom_metadata }: VersionedSecret): Body {
  return { max_versions, cas_required, delete_version_after, custom_metadata: custom_metadata ?? {} };
}

function lastVersion({ versions }: VersionedSecret): number {
  return Math.max(0, ...Object.keys(versions).map(Number));
}

/** A server drops versions only with a write, so a secret may have more than a limit that was lowered since. */
function exceedsLimit({ maxVersions }: KvMount, secret: Secret): boolean {
  if ("data" in secret || maxVersions === undefined) return false;
  return Object.keys(secret.versions).length > Math.max(secret.max_versions, maxVersions || DEFAULT_MAX_VERSIONS);
}
