/** The Strongroom that a check compares with. The operator's token goes there, and never to a server that a store names. */
import type { Delivery } from "@strongroom/delivery";
import { parseHttpUrl } from "@strongroom/network/http";
import { originsOf } from "../external-secrets/connections.ts";
import { UnreadError } from "./finding.ts";
import { KvView } from "./kv-view.ts";

export interface UpstreamOptions {
  /** Connects to a namespace with the operator's token, or to the operator's own. Undefined if there is no token. */
  readonly connect: ((namespace?: string) => Delivery) | undefined;
  /** The values of a store's `server` that mean this Strongroom. */
  readonly addresses: readonly string[];
}

/** The methods throw `UnreadError` if there is no token. */
export class Upstream {
  readonly #connect: UpstreamOptions["connect"];
  readonly #origins: readonly string[];
  readonly #views = new Map<string | undefined, KvView>();

  /** Throws `SetupError`. */
  constructor({ connect, addresses }: UpstreamOptions) {
    this.#connect = connect;
    this.#origins = originsOf(addresses, "store address");
  }

  /** Returns the view of a store's namespace. Throws `UnreadError` if the store names another server. */
  of({ server, namespace }: { readonly server: string; readonly namespace?: string | undefined }): KvView {
    const origin = parseHttpUrl(server)?.origin ?? "";
    if (this.#connect === undefined || this.#origins.includes(origin)) return this.view(namespace ?? "");
    throw new UnreadError(`the store names ${origin}: if that is this Strongroom, add -store-address=${origin}`);
  }

  view(namespace?: string): KvView {
    const connect = this.#connect;
    if (connect === undefined) throw new UnreadError("there is no token for Strongroom");
    return this.#views.getOrInsertComputed(namespace, () => new KvView(connect(namespace)));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#views.values()].map((view) => view.close()));
  }
}
