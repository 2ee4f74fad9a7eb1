/**
 * Writes secrets as `ServerTarget` does. With the record it skips those that neither end has changed, and replaces those
 * that only the source has changed.
 */
import { nodeClock } from "@strongroom/runtime/node";
import { Failures } from "../failures.ts";
import { digestOf, type KvMount, type Secret, type Stamp, stampOf } from "../items.ts";
import { ServerSource } from "../server-source.ts";
import { ServerTarget } from "../server-target.ts";
import type { Ends } from "./copier.ts";
import type { ImportRecord } from "./record.ts";

export class RecordedTarget extends ServerTarget {
  readonly #ends: Pick<Ends, "record" | "replace" | "snapshot" | "target">;
  readonly #source: ServerSource;

  constructor(ends: Pick<Ends, "record" | "replace" | "snapshot" | "target">, source: ServerSource) {
    super(ends.target);
    this.#source = source;
    this.#ends = ends;
  }

  /** A mount in a locked namespace counts as absent. Each write to it then fails with the reason. */
  override namesIn(mount: KvMount): Promise<ReadonlySet<string> | undefined> {
    const list = (): Promise<ReadonlySet<string> | undefined> => super.namesIn(mount);
    return mount.namespace ? new Failures().attempt(mount.path, list) : list();
  }

  async isUnchanged(mount: KvMount, name: string): Promise<boolean> {
    const { record, target } = this.#ends;
    const path = mount.path + name;
    const { there, here, until = Number.POSITIVE_INFINITY } = record.get(secretKey(path)) ?? {};
    if (there === undefined || nodeClock.wallMs() >= until) return false;
    const [original, copy] = await Promise.all(
      [this.#source, new ServerSource(target)].map(async (end) => {
        const secret = await end.withoutVersions(mount, name);
        return secret && record.digest(path, stampOf(secret).hash);
      }),
    );
    return original === there && copy === here;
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
