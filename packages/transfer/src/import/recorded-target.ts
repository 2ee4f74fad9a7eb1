/**
 * Writes secrets as `ServerTarget` does. With the record it skips those that neither end has changed, and replaces those
 * that only the source has changed.
 */
import { SecretReader } from "@strongroom/client/commands";
import { nodeClock } from "@strongroom/runtime/node";
import { forEachAtOnce } from "../at-once.ts";
import { Failures } from "../failures.ts";
import {
  digestOf,
  type KvMount,
  kvPath,
  type Secret,
  type Source,
  type Stamp,
  stampOf,
  type Target,
} from "../items.ts";
import { type ServerSource, secretWithoutVersions } from "../server-source.ts";
import { ServerTarget } from "../server-target.ts";
import type { ImportRun } from "./import-run.ts";
import type { ImportRecord } from "./record.ts";

/** Checks are small, and should reach the rate also at a distant source. */
const CHECKS_AT_ONCE = 32;

export class RecordedTarget extends ServerTarget {
  /** The paths of the copies whose changes the import destroys. */
  readonly overwritten: Set<string> = new Set();
  readonly #run: ImportRun;
  readonly #source: ServerSource;
  readonly #copies: SecretReader;

  constructor(run: ImportRun, source: ServerSource) {
    super(run.target);
    this.#source = source;
    this.#copies = new SecretReader(run.target);
    this.#run = run;
  }

  /** Returns a target that decides as this one does, and writes nothing. What it would keep counts as different. */
  planned(): Target {
    const [kept, source] = [new Set<string>(), this.#source];
    const secrets: Source["secrets"] = (mount, names) =>
      source.secrets(
        mount,
        names.filter((name) => !kept.has(mount.path + name)),
      );
    return {
      unchangedAmong: (mount, names) => this.unchangedAmong(mount, names),
      putSecret: async (mount, secret, exists) => {
        const path = mount.path + secret.name;
        const found = exists ? await this.server.secret(mount, secret.name) : undefined;
        if (found === undefined || this.#replaces(path, found, secret) || digestOf(found) === digestOf(secret))
          return [];
        if ("data" in secret || (await this.continuable(mount, secret)) === undefined) kept.add(path);
        return [];
      },
      finish: async () => ({ secrets }),
    };
  }

  async unchangedAmong(mount: KvMount, names: readonly string[]): Promise<readonly string[]> {
    const { record } = this.#run;
    const stamped = names.flatMap((name) => {
      const { there, here, until = Number.POSITIVE_INFINITY } = record.get(secretKey(mount.path + name)) ?? {};
      return there === undefined || nodeClock.wallMs() >= until ? [] : { name, there, here };
    });
    const copies = await this.#copies.read(
      stamped.map(({ name }) => ({ path: kvPath(mount, "metadata", name), version: 0 })),
    );
    const unchanged: string[] = [];
    const check = async ([index, { name, there, here }]: [number, (typeof stamped)[number]]): Promise<void> => {
      const path = mount.path + name;
      const digest = (secret: Secret | undefined) => secret && record.digest(path, stampOf(secret).hash);
      const copy = copies[index];
      if (typeof copy !== "object" || digest(secretWithoutVersions(mount, name, copy)) !== here) return;
      const original = await new Failures().attempt(path, () => this.#source.withoutVersions(mount, name));
      if (digest(original) === there) unchanged.push(name);
    };
    await forEachAtOnce([...stamped.entries()], check, CHECKS_AT_ONCE);
    return unchanged;
  }

  override async putSecret(mount: KvMount, secret: Secret, exists: boolean): Promise<readonly string[]> {
    const { record, snapshot } = this.#run;
    const path = mount.path + secret.name;
    const earlier = record.get(secretKey(path))?.digest;
    // The secret was deleted here, and the comparison lists it.
    if (earlier !== undefined && !exists && snapshot === undefined) return [];
    if (earlier === undefined || !exists) return super.putSecret(mount, secret, exists);
    // The digest does not tell deleted versions from destroyed ones, which only a snapshot can keep apart.
    if (snapshot === undefined && earlier === record.digest(path, digestOf(secret))) return [];
    const found = await this.server.secret(mount, secret.name);
    if (found !== undefined && this.#replaces(path, found, secret)) return this.replaceSecret(mount, secret, found);
    // New versions continue only a history that is the same at both ends.
    return super.putSecret(mount, secret, exists);
  }

  /** In a complete move the source also wins over values that were written here, but outside its rehearsal only `-delete` destroys them. */
  #replaces(path: string, found: Secret, original: Secret): boolean {
    const { record, replace, snapshot, deletes } = this.#run;
    if (isAsImported(record, path, found)) return replace;
    if (snapshot === undefined || record.get(secretKey(path)) === undefined) return false;
    if (!deletes && !record.isRehearsed(secretKey(path))) return false;
    if (digestOf(found) !== digestOf(original)) this.overwritten.add(path);
    return true;
  }

  override putNewSecrets(mount: KvMount, secrets: readonly Secret[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const { record } = this.#run;
    const neverImported = secrets.filter(({ name }) => record.get(secretKey(mount.path + name))?.digest === undefined);
    return super.putNewSecrets(mount, neverImported);
  }

  verified(path: string, copy: Secret, original: Stamp): void {
    const { record } = this.#run;
    const stamp = stampOf(copy);
    const until = Math.min(stamp.expiresMs, original.expiresMs);
    record.set(secretKey(path), {
      digest: record.digest(path, digestOf(copy)),
      here: record.digest(path, stamp.hash),
      ...(!original.isLossy && { there: record.digest(path, original.hash) }),
      ...(Number.isFinite(until) && { until }),
    });
  }
}

/** True if no client has written to the copy. A version that has deleted itself is no change. */
export function isAsImported(record: ImportRecord, path: string, copy: Secret): boolean {
  const { digest, here } = record.get(secretKey(path)) ?? {};
  return digest === record.digest(path, digestOf(copy)) || here === record.digest(path, stampOf(copy).hash);
}

/** A secret may have the name of a setting, such as `config`. */
export function secretKey(path: string): string {
  return `${path}?secret`;
}
