/** Finds and seals the active node of a Vault or OpenBao. Vault's standbys refuse a seal until they have taken over. */
import { nodeClock } from "@strongroom/runtime/node";
import { LocalError, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { type ApiBody, ServerApi } from "../../http/server-api.ts";
import { pause } from "../../wait.ts";
import { type ImportStatus, oldServerOf } from "./move-order.ts";

/** By default Vault's standbys begin an election after five to ten seconds, and the winner then loads its mounts. */
const TAKE_OVER_MS = 60_000;
const RETRY_MS = 250;
const TIMEOUT_MS = 5000;

export class OldServer {
  /** The number of nodes that this command has sealed. */
  sealed = 0;
  readonly #connection: Connection;
  readonly #readMove: () => Promise<ImportStatus>;

  /** `connection` has the URL that the operator has given, and the source's token. */
  constructor(connection: Connection, readMove: () => Promise<ImportStatus>) {
    this.#connection = connection;
    this.#readMove = readMove;
  }

  /** True if the given URL leads to an unsealed node of the source. Throws `LocalError` if it leads to no node of it. */
  async answers({ source, addresses }: ImportStatus): Promise<boolean> {
    const { address } = this.#connection;
    const status = await this.#ask(address, "sys/seal-status");
    if (status?.["sealed"] === false && source === `${String(status["cluster_id"])}/`) return true;
    const isKnown = addresses.some((each) => URL.parse(each)?.href === address.href);
    if (status === undefined ? isKnown : status["sealed"] === true) return false;
    throw new LocalError(`${address.origin} does not lead to the source of the open move, ${addresses.join(", ")}.`);
  }

  /** Waits for an active node. Returns undefined once none can become active, or after a minute. */
  async activeNode(): Promise<Connection | undefined> {
    const move = await this.#readMove();
    const { address: given, fallbacks = [] } = this.#connection;
    // The token must not leave TLS.
    const addresses = [given, ...fallbacks, ...move.addresses.map((address) => new URL(address))].filter(
      ({ protocol }) => protocol === given.protocol || protocol === "https:",
    );
    const endMs = nodeClock.monotonicMs() + TAKE_OVER_MS;
    for (; nodeClock.monotonicMs() < endMs; await pause(RETRY_MS)) {
      const areActive = await Promise.all(addresses.map((address) => this.#isActive(address, move)));
      const address = addresses[areActive.indexOf(true)];
      if (address !== undefined) return { ...this.#connection, address, fallbacks: [] };
      if ((await oldServerOf(move, this.sealed)).isDown) return undefined;
    }
    return undefined;
  }

  /** Returns false if the node is no longer the active one, or has not answered. Throws `RemoteError` if it refuses the token. */
  async seal(node: Connection): Promise<boolean> {
    try {
      await new ServerApi({ ...node, retries: 0 }).call({ method: "PUT", path: "sys/seal", inRoot: true });
    } catch (error) {
      if (!(error instanceof RemoteError) || error.status === 403) throw error;
      return false;
    }
    this.sealed++;
    return true;
  }

  async #isActive(address: URL, { source }: ImportStatus): Promise<boolean> {
    if ((await this.#ask(address, "sys/leader"))?.["is_self"] !== true) return false;
    return source === `${String((await this.#ask(address, "sys/seal-status"))?.["cluster_id"])}/`;
  }

  /** Sends no token. Returns undefined for any failure. */
  async #ask(address: URL, path: string): Promise<ApiBody | undefined> {
    const once = { address, fallbacks: [], token: undefined, retries: 0, timeoutMs: TIMEOUT_MS };
    try {
      return (await new ServerApi({ ...this.#connection, ...once }).call({ method: "GET", path, inRoot: true })).json;
    } catch (error) {
      if (error instanceof RemoteError) return undefined;
      throw error;
    }
  }
}
