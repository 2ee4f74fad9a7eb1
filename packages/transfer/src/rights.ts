/** Asks one end of a transfer which requests it would refuse. Only a plan uses it. */
import { RemoteError } from "@strongroom/client/commands";
import { denialsOf, type JudgedCall } from "@strongroom/workflows/capability-check";
import { prospectsOf } from "@strongroom/workflows/plan-check";
import type { Api, Reply } from "@strongroom/workflows/shares";
import type { PacedApi } from "./paced-api.ts";

/** A request that the run will send. */
export interface Need extends JudgedCall {
  /** Only its capabilities are checked, which costs less. */
  readonly ignoresGates?: true;
  /** The folder of a secret. Protections treat all secrets of a folder alike. */
  readonly folder?: string;
}

export class Rights {
  readonly #server: PacedApi;
  readonly #api: Api;
  /** The beginnings of the paths that nothing serves before the run. */
  readonly #planned: string[] = [];
  readonly #known = new Map<string, string | undefined>();
  #isRoot: Promise<boolean> | undefined;

  constructor(server: PacedApi) {
    this.#server = server;
    this.#api = {
      async send({ path, body }) {
        const { status, json } = await server.call({ method: "PUT", path, body: JSON.stringify(body) }, [403, 404]);
        return status < 300 ? (json as Reply | undefined) : undefined;
      },
    };
  }

  /** Notes a mount or a namespace that the run would create. Earlier answers about paths inside it no longer hold. */
  expect(prefix: string): void {
    this.#planned.push(prefix);
    for (const key of this.#known.keys()) if (key.startsWith(prefix, key.indexOf(" ") + 1)) this.#known.delete(key);
  }

  isExpected(path: string): boolean {
    return this.#planned.some((prefix) => path.startsWith(prefix));
  }

  /** Asks about many requests at once, so that `require` need not ask about each. */
  async prepare(needs: readonly Need[]): Promise<void> {
    const open = needs.filter((need) => !this.#known.has(keyOf(need)));
    const refusals = await this.refusals(open);
    for (const need of open) this.#known.set(keyOf(need), refusals.get(need));
  }

  /** Throws `RemoteError` for the first request that would be refused. */
  async require(needs: readonly Need[]): Promise<void> {
    await this.prepare(needs);
    const refusal = needs.map((need) => this.#known.get(keyOf(need))).find((each) => each !== undefined);
    if (refusal !== undefined) throw new RemoteError(refusal, 403);
  }

  /** Returns the reasons of the requests that would be refused. */
  async refusals(needs: readonly Need[]): Promise<ReadonlyMap<Need, string>> {
    const refusals = new Map<Need, string>();
    if (needs.length === 0) return refusals;
    const [isRoot, hasGates] = [await this.#hasRootToken(), await this.#server.isStrongroom()];
    const { gated = [], plain = [] } = Object.groupBy(needs, (need) =>
      hasGates && !need.ignoresGates && !this.isExpected(need.path) ? "gated" : "plain",
    );
    const refuse = (need: Need, reason: string) =>
      refusals.set(need, `${reason.replace(/\.$/, "")}, at ${new URL(this.#server.address).host}`);
    for (const [index, reason] of (isRoot ? [] : await denialsOf(this.#api, plain)).entries())
      if (reason !== undefined) refuse(plain[index] as Need, reason);
    // Only protections hold a root token, and only its writes.
    const held = isRoot ? gated.filter(({ operation }) => operation !== "read") : gated;
    const groups = [...Map.groupBy(held, (need) => (isRoot && need.folder) || need).values()];
    const calls = groups.map(([first]) => {
      const { folder: _, ...call } = first as Need;
      return call;
    });
    for (const [index, prospect] of (await prospectsOf(this.#api, calls)).entries())
      if (prospect.kind === "refused") for (const need of groups[index] ?? []) refuse(need, prospect.reason);
    return refusals;
  }

  #hasRootToken(): Promise<boolean> {
    this.#isRoot ??= this.#api
      .send({ operation: "update", path: "sys/capabilities-self", body: { paths: ["sys/mounts"] } })
      .then((reply) => String((reply?.data as Record<string, unknown> | undefined)?.["sys/mounts"]) === "root");
    return this.#isRoot;
  }
}

function keyOf({ operation, path }: Need): string {
  return `${operation} ${path}`;
}
