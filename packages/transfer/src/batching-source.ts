/** Reads secrets in batches from a server that has them. A secret that a batch does not return whole is read by itself. */
import { BATCH_READS, SecretReader } from "@strongroom/client/commands";
import type { Body } from "./import/kind.ts";
import { type KvMount, kvPath, type ReadSecret, type Secret, type Version } from "./items.ts";
import type { PacedApi } from "./paced-api.ts";
import { ServerSource, secretWithoutVersions } from "./server-source.ts";

/** With the ten versions that a secret keeps by default, their values fit one batch. */
const SECRETS_A_BATCH = 100;

export class BatchingSource extends ServerSource {
  readonly #api: PacedApi;
  readonly #reader: SecretReader;

  constructor(api: PacedApi) {
    super(api);
    this.#api = api;
    this.#reader = new SecretReader(api);
  }

  override async *secrets(mount: KvMount, names: readonly string[]): AsyncIterable<ReadSecret> {
    if (names.length < 2 || !(await this.#api.isStrongroom())) return yield* super.secrets(mount, names);
    for (let at = 0; at < names.length; at += SECRETS_A_BATCH) {
      const group = names.slice(at, at + SECRETS_A_BATCH);
      let reading: Promise<ReadonlyMap<string, Secret>> | undefined;
      for (const name of group) {
        const read = async (): Promise<Secret | undefined> => {
          reading ??= this.#batch(mount, group);
          return (await reading).get(name) ?? (await this.secret(mount, name));
        };
        yield { name, read };
      }
    }
  }

  /** Returns the secrets that two batches return whole, by their names. */
  async #batch(mount: KvMount, names: readonly string[]): Promise<ReadonlyMap<string, Secret>> {
    const metadata = await this.#reader.inOneBatch(
      names.map((name) => ({ path: kvPath(mount, "metadata", name), version: 0 })),
    );
    const secrets = names.flatMap((name, index) => {
      const found = metadata[index];
      return found === undefined ? [] : secretWithoutVersions(mount, name, found);
    });
    const wanted = secrets.flatMap((secret) => keptVersions(secret).map((version) => ({ name: secret.name, version })));
    const reads = wanted
      .slice(0, BATCH_READS)
      .map(({ name, version }) => ({ path: kvPath(mount, "data", name), version }));
    const results = await this.#reader.inOneBatch(reads);
    const values = new Map(wanted.map(({ name, version }, index) => [`${version} ${name}`, results[index]?.["data"]]));
    const whole = secrets.flatMap(
      (secret) => withValues(secret, (version) => values.get(`${version} ${secret.name}`)) ?? [],
    );
    return new Map(whole.map((secret) => [secret.name, secret]));
  }
}

function keptVersions(secret: Secret): readonly number[] {
  if ("data" in secret) return [];
  return Object.entries(secret.versions).flatMap(([number, { destroyed }]) => (destroyed ? [] : Number(number)));
}

/** Returns undefined if a version that is not destroyed has no value. */
function withValues(secret: Secret, dataOf: (version: number) => unknown): Secret | undefined {
  if ("data" in secret) return secret;
  const versions: Record<string, Version> = { ...secret.versions };
  for (const number of keptVersions(secret)) {
    const data = dataOf(number) as Body | null | undefined;
    if (!data) return undefined;
    versions[number] = { ...(secret.versions[number] as Version), data };
  }
  return { ...secret, versions };
}
