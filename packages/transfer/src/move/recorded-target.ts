/** Writes secrets as `ServerTarget` does, and uses the record to replace those that only the source has changed. */
import { digestOf, type KvMount, type Secret } from "../items.ts";
import { ServerSource } from "../server-source.ts";
import { ServerTarget } from "../server-target.ts";
import type { Ends } from "./copier.ts";

export class RecordedTarget extends ServerTarget {
  readonly #ends: Pick<Ends, "record" | "replace" | "target">;

  constructor(ends: Pick<Ends, "record" | "replace" | "target">) {
    super(ends.target);
    this.#ends = ends;
  }

  override async putSecret(mount: KvMount, secret: Secret, exists: boolean): Promise<readonly string[]> {
    const { record, replace, target } = this.#ends;
    const path = mount.path + secret.name;
    const earlier = record.get(secretKey(path))?.digest;
    // The secret was deleted here, and the comparison lists it.
    if (earlier !== undefined && !exists) return [];
    if (earlier === undefined) return super.putSecret(mount, secret, exists);
    if (earlier === record.digest(path, digestOf(secret))) return [];
    const found = await new ServerSource(target).secret(mount, secret.name);
    const isUntouched = found !== undefined && earlier === record.digest(path, digestOf(found));
    if (replace && isUntouched) await this.replaceSecret(mount, secret, found);
    // New versions continue only a history that is the same at both ends.
    else await super.putSecret(mount, secret, exists);
    return [];
  }

  verified(path: string, digest: string): void {
    const { record } = this.#ends;
    record.set(secretKey(path), { digest: record.digest(path, digest) });
  }
}

/** A secret may have the name of a setting, such as `config`. */
export function secretKey(path: string): string {
  return `${path}?secret`;
}
