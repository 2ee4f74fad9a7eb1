/** A cluster with the console, for a whole test file. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:https";
import type { LocalCluster } from "@strongroom/cli";
import { expect, vi } from "vitest";
import { runningNodes } from "../three-nodes.ts";

/** The members of responses that the tests read. */
interface Reply {
  readonly text: string;
  readonly data: Readonly<
    Record<"accessor" | "code" | "data" | "id" | "last_success_bytes" | "method_id" | "policy" | "ttl" | "url", unknown>
  >;
  readonly auth: { readonly client_token: string; readonly entity_id: string; readonly lease_duration: number };
}

export interface ConsoleCluster {
  readonly cluster: LocalCluster;
  /** Returns the address of a page, such as `secrets/secret/`, on the last node. The last of three at first follows. */
  readonly url: (page: string) => string;
  /** Makes a request as root, or with the token. A path may begin with a namespace. Throws unless it succeeds. */
  readonly api: (method: "GET" | "POST", path: string, body?: object | string, token?: string) => Promise<Reply>;
  /** Writes a policy, and returns a token with it. */
  readonly tokenWith: (name: string, policy: string, options?: object) => Promise<string>;
}

/** Call at the top of a test file. `prepare` runs once the nodes are up. */
export function consoleCluster(size: 1 | 3, prepare?: (nodes: ConsoleCluster) => Promise<void>): ConsoleCluster {
  let cluster: LocalCluster;
  const nodes: ConsoleCluster = {
    get cluster() {
      return cluster;
    },
    url: (page) => `${cluster.nodes.at(-1)?.apiAddress}/ui/${page}`,
    async api(method, path, body, token = cluster.rootToken) {
      const text = typeof body === "object" ? JSON.stringify(body) : body;
      const response = await cluster.request(size - 1, {
        method,
        path,
        token,
        ...(text !== undefined && { body: text }),
      });
      if (response.status >= 300) throw new Error(`${method} ${path}: ${response.status} ${response.text}`);
      return { ...JSON.parse(response.text || "{}"), text: response.text };
    },
    async tokenWith(name, policy, options) {
      await nodes.api("POST", `sys/policies/acl/${name}`, { policy });
      const created = await nodes.api("POST", "auth/token/create", {
        policies: [name],
        display_name: name,
        ...options,
      });
      return created.auth.client_token;
    },
  };
  runningNodes(
    size,
    async (up) => {
      cluster = up;
      await Promise.all([consoleIsBuilt(up), prepare?.(nodes)]);
    },
    { ui: true },
  );
  return nodes;
}

/** A clone builds the console at the first visit, and answers with 503 meanwhile. */
async function consoleIsBuilt({ nodes, caCertificateFile }: LocalCluster): Promise<void> {
  const status = async () => {
    const [response] = await once(
      get(`${nodes.at(-1)?.apiAddress}/ui/`, { ca: readFileSync(caCertificateFile) }),
      "response",
    );
    return response.resume().statusCode;
  };
  await vi.waitFor(async () => expect(await status()).toBe(200), { interval: 250, timeout: 170_000 });
}
