/**
 * Writes secrets as `ServerTarget` does. With the record it skips those that neither end has changed, and replaces those
 * that only the source has changed.
 */
import { SecretReader } from "@strongroom/client/commands";
import { nodeClock } from "@strongroom/runtime/node";
import { forEachAtOnce } from "../at-once.ts";
import { Failures } from "../failures.ts";
import { digestOf, type KvMount, kvPath, type Secret, type Stamp, stampOf } from "../items.ts";
import { ServerSource, secretWithoutVersions } from "../server-source.ts";
import { ServerTarget } from "../server-target.ts";
import type { Ends } from "./copier.ts";
import type { ImportRecord } from "./record.ts";

/** Checks are small, and should reach the rate also at a distant source. */
const CHECKS_AT_ONCE = 32;

export class RecordedTarget extends ServerTarget {
  readonly #ends: Pick<Ends, "record" | "replace" | "snapshot" | "target">;
  readonly #source: ServerSource;
  readonly #copies: SecretReader;

  constructor(ends: Pick<Ends, "record" | "replace" | "snapshot" | "target">, source: ServerSource) {
    super(ends.target);
    this.#source = source;
    this.#copies = new SecretReader(ends.target);
    this.#ends = ends;
  }

  /** A mount in a locked namespace counts as absent. Each write to it then fails with the reason. */
  override namesIn(mount: KvMount): Promise<ReadonlySet<string> | undefined> {
    const list = (): Promise<ReadonlySet<string> | undefined> => super.namesIn(mount);
    return mount.namespace ? new Failures().attempt(mount.path, list) : list();
  }

  async unchangedAmong(mount: KvMount, names: readonly string[]): Promise<readonly string[]> {
    const { record } = this.#ends;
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
    const { record, replace, snapshot, target } = this.#ends;
    const path = mount.path + secret.name;
    const earlier = record.get(secretKey(path))?.digest;
    // The secret was deleted here, and the comparison lists it.
    if (earlier !== undefined && !exists) return [];
    if (earlier === undefined) return super.putSecret(mount, secret, exists);
    // The digest does not tell deleted versions from destroyed ones, which only a snapshot can keep apart.
    if (snapshot === undefined && earlier === record.digest(path, digestOf(secret))) return [];
    const found = await new ServerSource(target).secret(mount, secret.name);
    if (replace && found !== undefined && isAsImported(record, path, found)) {
      return this.replaceSecret(mount, secret, found);
    }
    // New versions continue only a history that is the same at both ends.
    return super.putSecret(mount, secret, exists);
  }

  override putNewSecrets(mount: KvMount, secrets: readonly Secret[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const { record } = this.#ends;
    const neverImported = secrets.filter(({ name }) => record.get(secretKey(mount.path + name))?.digest === undefined);
    return super.putNewSecrets(mount, neverImported);
  }

  verified(path: string, copy: Secret, original: Stamp): void {
    const { record } = this.#ends;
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
