/** Writes what another server had to a server with Vault's API. Replaces nothing. */
import { randomBytes } from "node:crypto";
import { LocalError, scan } from "@strongroom/client/commands";
import { canonicalJson } from "@strongroom/runtime";
import { BatchWriter } from "./batch-writer.ts";
import { includes } from "./includes.ts";
import {
  deletedVersionsOf,
  type Entry,
  type KvMount,
  kvPath,
  type Secret,
  type Source,
  type Target,
  type Version,
  type VersionedSecret,
} from "./items.ts";
import type { PacedApi } from "./paced-api.ts";
import { casFor, policySettings } from "./policy-settings.ts";
import { predictedRefusal } from "./refusals.ts";
import { scannedNames } from "./server-outline.ts";
import { ServerSource } from "./server-source.ts";

const PASSWORD_BYTES = 32;

/** Older names of a role's or user's settings, with the current ones. A server shows one only if it was written last. */
const OLDER_NAMES: ReadonlyMap<string, string> = new Map([
  ...["policies", "ttl", "max_ttl", "explicit_max_ttl", "period", "num_uses", "bound_cidrs"].map(
    (name) => [name, `token_${name}`] as const,
  ),
  ["bound_cidr_list", "secret_id_bound_cidrs"],
]);

export class ServerTarget implements Target {
  readonly #api: PacedApi;
  readonly #batches: BatchWriter;
  /** False once a server has turned out to have no `restore/`, as Vault and OpenBao. */
  #restores: boolean;

  constructor(api: PacedApi, { restores = true }: { readonly restores?: boolean } = {}) {
    this.#api = api;
    this.#batches = new BatchWriter({ call: (request) => api.callOnce(request) });
    this.#restores = restores;
  }

  async stateOf({ kind, path, body }: Entry): Promise<"absent" | "different" | "same"> {
    // A path without a mount is an error, with a status that differs between servers.
    const { status, json } = await this.#api.call({ method: "GET", path }, [400, 403, 404]);
    if (status !== 200) return "absent";
    // Existing mounts keep their own lifetimes and descriptions.
    const isMount = kind === "mount" || kind === "auth method";
    const wanted = isMount ? { type: body["type"], options: body["options"] } : withoutOlderNames(body);
    const found = json?.data ?? {};
    if (kind === "policy" && canonicalJson(policySettings(found)) !== canonicalJson(policySettings(body)))
      return "different";
    return includes(json?.data, wanted) ? "same" : "different";
  }

  async namesIn(mount: KvMount): Promise<ReadonlySet<string> | undefined> {
    const { namespace = "" } = mount;
    const path = `${namespace}sys/mounts/${mount.path.slice(namespace.length, -1)}`;
    const { status, json } = await this.#api.call({ method: "GET", path }, [400, 404]);
    if (status !== 200) return undefined;
    const { type, options } = (json?.data ?? {}) as {
      readonly type?: string;
      readonly options?: { readonly version?: string } | null;
    };
    if ((type !== "kv" && type !== "generic") || (options?.version === "2") !== mount.versioned) {
      throw new LocalError(
        `The mount ${mount.path} exists with another type or KV version. Move it with \`strongroom secrets move\`, or leave it out with -only.`,
      );
    }
    const all = await scannedNames(this.#api, mount);
    if (all !== undefined) return new Set(all);
    const { body } = await scan(this.#api, kvPath(mount, "metadata", ""));
    return new Set((body.data?.["keys"] ?? []) as readonly string[]);
  }

  async refusalOf(path: string, entry?: Entry): Promise<string | undefined> {
    const refusal = predictedRefusal(path, entry);
    return refusal !== undefined && (await this.#api.isStrongroom()) ? refusal : undefined;
  }

  async unknownAccessors(policy: string): Promise<readonly string[]> {
    const used = new Set(policy.match(/(?<=\{\{\s{0,8}identity\.entity\.aliases\.)[\w-]+/g));
    if (used.size === 0) return [];
    const { json } = await this.#api.call({ method: "GET", path: "sys/auth" }, [403]);
    for (const mount of Object.values(json?.data ?? {})) used.delete((mount as { readonly accessor: string }).accessor);
    return [...used];
  }

  async putEntry({ kind, path, body }: Entry): Promise<void> {
    // The password is discarded, so the user cannot log in until an operator sets another one.
    const password = kind === "user" ? { password: randomBytes(PASSWORD_BYTES).toString("base64url") } : {};
    const cas = kind === "policy" ? await casFor(this.#api, path, body) : {};
    await this.#put(path, { ...body, ...password, ...cas });
  }

  async putSecret(mount: KvMount, secret: Secret, exists: boolean): Promise<readonly string[]> {
    if ("data" in secret) {
      if (!exists) await this.#put(kvPath(mount, "data", secret.name), secret.data);
      return [];
    }
    if (!exists) return this.#create(mount, secret);
    const current = await this.#continuable(mount, secret);
    if (current === 0) await this.#put(kvPath(mount, "metadata", secret.name), settingsOf(secret));
    return current === undefined ? [] : this.#continue(mount, secret, current);
  }

  async putNewSecrets(mount: KvMount, secrets: readonly Secret[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const writes = secrets.map(
      (secret) => [kvPath(mount, "restore", secret.name), "data" in secret ? secret.data : historyOf(secret)] as const,
    );
    const results = await this.#batches.write(new Map(writes));
    return new Map(results && secrets.map(({ name }, index) => [name, results[index]?.warnings ?? []]));
  }

  /** Makes the secret `found` equal to `secret`. Its versions stay if the source continues them. */
  protected async replaceSecret(mount: KvMount, secret: Secret, found: Secret): Promise<readonly string[]> {
    if ("data" in secret || "data" in found) {
      await this.#put(kvPath(mount, "data", secret.name), "data" in secret ? secret.data : {});
      return [];
    }
    const path = kvPath(mount, "metadata", secret.name);
    const continues = Object.entries(found.versions).every(([number, { data, destroyed, created_time }]) => {
      const version = secret.versions[number];
      const wanted = version?.data ?? version?.deletedData;
      // The data of a deleted version cannot be read here, so its time must show that it is the same one.
      if (version?.deletedData && data === undefined) {
        return !destroyed && Date.parse(created_time) === Date.parse(version.created_time);
      }
      return wanted === undefined
        ? Number(number) <= lastVersion(secret)
        : canonicalJson(data ?? null) === canonicalJson(wanted);
    });
    if (!continues) {
      await this.#api.call({ method: "DELETE", path });
      return this.#create(mount, secret);
    }
    await this.#put(path, settingsOf(secret));
    return this.#continue(mount, secret, lastVersion(found));
  }

  async finish(): Promise<Source> {
    return new ServerSource(this.#api);
  }

  async #create(mount: KvMount, secret: VersionedSecret): Promise<readonly string[]> {
    const { name } = secret;
    const warnings = await this.#restore(kvPath(mount, "restore", name), historyOf(secret), []);
    if (warnings !== undefined) return warnings;
    await this.#put(kvPath(mount, "metadata", name), settingsOf(secret));
    await this.#writeVersions(mount, secret, 0);
    await this.#endVersions(mount, secret);
    return [];
  }

  /** Adds the versions after `current`, which the secret lacks after an interruption or a change at the source. */
  async #continue(mount: KvMount, secret: VersionedSecret, current: number): Promise<readonly string[]> {
    const numbers = Array.from({ length: Math.max(0, lastVersion(secret) - current) }, (_, i) => current + 1 + i);
    const versions = Object.fromEntries(numbers.map((number) => [number, restorable(secret.versions[number])]));
    const body = { continues: true, versions, updated_time: secret.updated_time };
    // Releases before 0.4.0 respond with 400, and a token without sudo gets 403.
    const warnings =
      numbers.length === 0 ? [] : await this.#restore(kvPath(mount, "restore", secret.name), body, [400, 403]);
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
      await this.#put(path, { data: restorable(secret.versions[number]).data ?? {}, options: { cas: number - 1 } });
    }
  }

  /** Destroys the versions without data, and deletes those that can be undeleted at the source. */
  async #endVersions(mount: KvMount, secret: VersionedSecret): Promise<void> {
    const { name, versions } = secret;
    const gone = Object.entries(versions).flatMap(([number, one]) => (restorable(one).data ? [] : Number(number)));
    if (gone.length > 0) await this.#put(kvPath(mount, "destroy", name), { versions: gone });
    const deleted = deletedVersionsOf(secret);
    if (deleted.length > 0) await this.#put(kvPath(mount, "delete", name), { versions: deleted });
  }

  /** The number of versions that were written before. Undefined if the secret is another one. */
  async #continuable(mount: KvMount, secret: VersionedSecret): Promise<number | undefined> {
    for await (const { read } of new ServerSource(this.#api).secrets(mount, [secret.name])) {
      const found = (await read()) as VersionedSecret | undefined;
      const written = Object.entries(found?.versions ?? {});
      const equal = written.every(([number, { data = {} }]) => {
        const wanted = secret.versions[number];
        return canonicalJson(data) === canonicalJson(wanted?.data ?? {});
      });
      return equal ? Math.max(0, ...written.map(([number]) => Number(number))) : undefined;
    }
    return 0;
  }

  async #put(path: string, body: object): Promise<void> {
    await this.#api.call({ method: "PUT", path, body: JSON.stringify(body) });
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

function settingsOf({ max_versions, cas_required, delete_version_after, custom_metadata }: VersionedSecret): object {
  return { max_versions, cas_required, delete_version_after, custom_metadata: custom_metadata ?? {} };
}

function lastVersion({ versions }: VersionedSecret): number {
  return Math.max(0, ...Object.keys(versions).map(Number));
}

export function withoutOlderNames(body: Entry["body"]): Entry["body"] {
  return Object.fromEntries(Object.entries(body).filter(([name]) => !Object.hasOwn(body, OLDER_NAMES.get(name) ?? "")));
}
