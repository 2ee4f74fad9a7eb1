/** The part that the test servers of Secret Manager and Key Vault share: their secrets and their token. */
import { ProviderServer, pageAt } from "./provider-server.ts";

export interface StoredVersion {
  readonly bytes: Buffer;
  readonly tags: Readonly<Record<string, string>>;
  enabled: boolean;
}

export const TOKEN = "test-access-token";

export abstract class VaultServer extends ProviderServer {
  /** The versions of each secret, oldest first. */
  readonly secrets: Map<string, StoredVersion[]> = new Map();

  /** The fields of a link to this server. */
  abstract fields(): Record<string, string>;

  /** Adds a version and returns its number. */
  put(name: string, value: string | Buffer, tags: StoredVersion["tags"] = {}): number {
    const versions = this.secrets.get(name) ?? [];
    this.secrets.set(name, versions);
    return versions.push({ bytes: Buffer.from(value), tags, enabled: true });
  }

  /** The text that a client would read. */
  value(name: string): string | undefined {
    const latest = this.secrets.get(name)?.at(-1);
    return latest?.enabled ? latest.bytes.toString() : undefined;
  }

  protected page(position: string | null): { readonly names: readonly string[]; readonly next: string | undefined } {
    const { items: names, next } = pageAt([...this.secrets.keys()], position);
    return { names, next };
  }
}
