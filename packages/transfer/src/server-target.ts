/** Writes what another server had to a server with Vault's API. Replaces nothing. */
import { randomBytes } from "node:crypto";
import { LocalError, scan } from "@strongroom/client/commands";
import { canonicalJson } from "@strongroom/runtime";
import { includes } from "./includes.ts";
import {
  type Entry,
  type KvMount,
  kvPath,
  type Secret,
  type Source,
  type Target,
  type VersionedSecret,
} from "./items.ts";
import type { PacedApi } from "./paced-api.ts";
import { predictedRefusal } from "./refusals.ts";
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
  /** False once a server has turned out to have no `restore/`, as Vault and OpenBao. */
  #restores = true;
  #isStrongroom: Promise<boolean> | undefined;

  constructor(api: PacedApi) {
    this.#api = api;
  }

  async stateOf({ kind, path, body }: Entry): Promise<"absent" | "different" | "same"> {
    // A path without a mount is an error, with a status that differs between servers.
    const { status, json } = await this.#api.call({ method: "GET", path }, [400, 403, 404]);
    if (status !== 200) return "absent";
    // Existing mounts keep their own lifetimes and descriptions.
    const isMount = kind === "mount" || kind === "auth method";
    const wanted = isMount ? { type: body["type"], options: body["options"] } : withoutOlderNames(body);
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
    if (type !== "kv" || (options?.version === "2") !== mount.versioned) {
      throw new LocalError(
        `The mount ${mount.path} exists with another type or KV version. Move it with \`strongroom secrets move\`, or leave it out with -only.`,
      );
    }
    const { body } = await scan(this.#api, kvPath(mount, "metadata", ""));
    return new Set((body.data?.["keys"] ?? []) as readonly string[]);
  }

  async refusalOf(path: string, entry?: Entry): Promise<string | undefined> {
    const refusal = predictedRefusal(path, entry);
    if (refusal === undefined) return undefined;
    this.#isStrongroom ??= this.#api
      .send({ method: "GET", path: "sys/seal-status" })
      .then(({ json }) => json?.["strongroom_version"] !== undefined);
    return (await this.#isStrongroom) ? refusal : undefined;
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
    await this.#put(path, { ...body, ...password });
  }

  async putSecret(mount: KvMount, secret: Secret, exists: boolean): Promise<readonly string[]> {
    if ("data" in secret) {
      if (!exists) await this.#put(kvPath(mount, "data", secret.name), secret.data);
      return [];
    }
    if (this.#restores && !exists) {
      const { name, ...body } = secret;
      const request = { method: "PUT", path: kvPath(mount, "restore", name), body: JSON.stringify(body) } as const;
      // 413: the versions are too large for one request.
      const { status, json } = await this.#api.call(request, [404, 405, 413]);
      if (status < 300) return json?.warnings ?? [];
      if (status !== 413) this.#restores = false;
    }
    const current = exists ? await this.#continuable(mount, secret) : 0;
    if (current !== undefined) await this.#writeVersions(mount, secret, current);
    return [];
  }

  /** Makes the secret `found` equal to `secret`. Its versions stay if the source continues them. */
  protected async replaceSecret(mount: KvMount, secret: Secret, found: Secret): Promise<void> {
    if ("data" in secret || "data" in found) {
      await this.#put(kvPath(mount, "data", secret.name), "data" in secret ? secret.data : {});
      return;
    }
    const path = kvPath(mount, "metadata", secret.name);
    const continues = Object.entries(found.versions).every(([number, { data }]) => {
      const wanted = secret.versions[number]?.data;
      return wanted === undefined
        ? Number(number) <= lastVersion(secret)
        : canonicalJson(data ?? null) === canonicalJson(wanted);
    });
    if (continues) await this.#put(path, settingsOf(secret));
    else await this.#api.call({ method: "DELETE", path });
    await this.#writeVersions(mount, secret, continues ? lastVersion(found) : 0);
  }

  async finish(): Promise<Source> {
    return new ServerSource(this.#api);
  }

  /**
   * Writes version after version, so that they keep their numbers. An existing secret gets the versions that it lacks after
   * an interruption or a change at the source, but only if those that it has are the same.
   */
  async #writeVersions(mount: KvMount, secret: VersionedSecret, current: number): Promise<void> {
    const path = (section: string): string => kvPath(mount, section, secret.name);
    const { versions } = secret;
    if (current === 0) await this.#put(path("metadata"), settingsOf(secret));
    const last = lastVersion(secret);
    for (let number = current + 1; number <= last; number++) {
      await this.#put(path("data"), { data: versions[number]?.data ?? {}, options: { cas: number - 1 } });
    }
    const gone = Object.entries(versions).filter(([, { data }]) => data === undefined);
    if (gone.length > 0) await this.#put(path("destroy"), { versions: gone.map(([number]) => Number(number)) });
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

function settingsOf({ max_versions, cas_required, delete_version_after, custom_metadata }: VersionedSecret): object {
  return { max_versions, cas_required, delete_version_after, custom_metadata: custom_metadata ?? {} };
}

function lastVersion({ versions }: VersionedSecret): number {
  return Math.max(0, ...Object.keys(versions).map(Number));
}

export function withoutOlderNames(body: Entry["body"]): Entry["body"] {
  return Object.fromEntries(Object.entries(body).filter(([name]) => !Object.hasOwn(body, OLDER_NAMES.get(name) ?? "")));
}
