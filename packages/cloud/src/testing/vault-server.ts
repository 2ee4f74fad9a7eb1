/** The part that the test servers of Google and Azure share: their secrets, their tokens and the faults of a test. */
import { startApi, type TestRequest, type TestResponse } from "./api-server.ts";

export interface StoredVersion {
  readonly bytes: Buffer;
  readonly tags: Readonly<Record<string, string>>;
  enabled: boolean;
}

export const TOKEN = "test-access-token";
/** Small, so that every listing has several pages. */
const PAGE_SIZE = 3;

export abstract class VaultServer {
  url = "";
  /** The versions of each secret, oldest first. */
  readonly secrets: Map<string, StoredVersion[]> = new Map();
  readonly requests: TestRequest[] = [];
  /** Answers in place of the server, unless it returns undefined. */
  fault: (request: TestRequest) => TestResponse | undefined = () => undefined;
  /** Each answer waits for it. */
  beforeAnswer: (request: TestRequest) => Promise<void> = () => Promise.resolve();
  close: () => Promise<void> = () => Promise.resolve();

  /** The fields of a link to this server. */
  abstract fields(): Record<string, string>;
  protected abstract answer(request: TestRequest): TestResponse;

  async listen(): Promise<void> {
    const api = await startApi(async (request) => {
      this.requests.push(request);
      await this.beforeAnswer(request);
      return this.fault(request) ?? this.answer(request);
    });
    [this.url, this.close] = [api.url, api.close];
  }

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
    const start = Number(position);
    const end = start + PAGE_SIZE;
    return {
      names: [...this.secrets.keys()].slice(start, end),
      next: end < this.secrets.size ? String(end) : undefined,
    };
  }
}
