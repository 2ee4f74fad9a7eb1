/** Logs in for each store, and reports in its `Ready` condition whether that works. */
import { asError } from "@strongroom/runtime";
import { type Condition, writeStatus } from "../cluster/conditions.ts";
import { type KubeObject, keyOf } from "../cluster/objects.ts";
import { WorkQueue } from "../cluster/work-queue.ts";
import type { Connection } from "./connection.ts";
import { GENERATORS, PASSWORDS } from "./definitions.ts";
import type { Shared } from "./job.ts";
import { servedNamespaces } from "./served-namespaces.ts";
import type { Custom } from "./specs.ts";

type StoreParts = Omit<Shared, "externalSecrets">;

type Readiness = Omit<Condition, "type">;

const INVALID = { status: "False", reason: "InvalidProviderConfig" } as const;
const VALID = { status: "True", reason: "Valid" } as const;

export class StoreStatus {
  readonly queue: WorkQueue;
  readonly #parts: StoreParts;
  /** The logins of the stores, by `KIND NAMESPACE/NAME`. */
  readonly #logins = new Map<string, Connection>();

  constructor(parts: StoreParts) {
    this.#parts = parts;
    this.queue = new WorkQueue({
      ...parts.term,
      work: (id) => this.#reconcile(id),
      onError: (store, error) => parts.term.logger.debug("a store will be checked again", { store, error }),
    });
  }

  get connections(): Connection[] {
    return [...this.#logins.values()];
  }

  /** Generators have no status. Their faults appear in that of their ExternalSecrets. */
  add({ kind, metadata }: KubeObject): void {
    if (kind !== GENERATORS.resource.kind && kind !== PASSWORDS.resource.kind)
      this.queue.add(`${kind} ${keyOf(metadata)}`);
  }

  async #reconcile(id: string): Promise<void> {
    const { term, catalog } = this.#parts;
    const [kind = "", key = ""] = id.split(" ");
    const informer = catalog.informers.get(kind);
    const store = informer?.get(key);
    if (informer === undefined || store === undefined || !catalog.serves(store)) {
      this.#logins.delete(id);
      return;
    }
    let failure: Error | undefined;
    const readiness = await this.#readinessOf(id, store).catch((error: unknown) => {
      failure = asError(error);
      return { ...INVALID, message: failure.message };
    });
    if (readiness === undefined || term.signal.aborted) return;
    const change = { condition: { type: "Ready", ...readiness }, fields: { capabilities: "ReadOnly" } };
    if (await writeStatus({ ...term, informer }, store, change)) {
      term.events.record(store, { ...readiness, type: readiness.status === "True" ? "Normal" : "Warning" });
    }
    if (failure !== undefined) throw failure;
  }

  /** Returns undefined until the first login has ended. */
  async #readinessOf(id: string, store: Custom): Promise<Readiness | undefined> {
    const { catalog, connections } = this.#parts;
    const source = catalog.check(store);
    const isShared = store.metadata.namespace === undefined;
    const served = isShared ? `; the store serves ${servedNamespaces(source.store ?? {})}` : "";
    const connection = connections.of(source, undefined);
    if (connection === undefined) {
      this.#logins.delete(id);
      return { ...VALID, message: `each namespace logs in with its own credentials${served}` };
    }
    this.#logins.set(id, connection);
    const { authenticated } = (await connection.open()).status;
    if (connection.fault !== undefined) return { ...INVALID, message: connection.fault };
    return authenticated ? { ...VALID, message: `the login works${served}` } : undefined;
  }
}
