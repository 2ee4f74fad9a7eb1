/** Time that passes while no node runs counts: what expired meanwhile is expired for the first request on any node. */
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { describe, expect, it } from "vitest";
import { threeNodes } from "../three-nodes.ts";

let cluster: LocalCluster;

threeNodes((up) => {
  cluster = up;
});

const TTL_SECONDS = 10;
const NODES = [0, 1, 2];

interface Answer {
  readonly auth?: { readonly client_token: string };
  readonly wrap_info?: { readonly token: string };
}

async function post(index: number, path: string, options: { token?: string; wrapTtl?: string; body?: object } = {}) {
  const { body = {}, ...rest } = options;
  const { status, json } = await cluster.request(index, { method: "POST", path, body: JSON.stringify(body), ...rest });
  return { status, json: json as Answer | undefined };
}

describe("a token and a wrapped response that expire while all nodes are down", () => {
  it("cannot read, write, renew, create children or be unwrapped after the start", async () => {
    const policy = 'path "secret/*" { capabilities = ["create", "read", "update"] }';
    await post(0, "sys/policies/acl/app", { body: { policy } });
    const made = await post(0, "auth/token/create", { body: { policies: ["app"], ttl: `${TTL_SECONDS}s` } });
    const token = made.json?.auth?.client_token ?? "";
    const wrapped = await post(1, "auth/token/create", { wrapTtl: `${TTL_SECONDS}s` });
    const madeMs = Date.now();
    const wrapping = wrapped.json?.wrap_info?.token ?? "";
    expect((await post(2, "secret/data/alive", { token, body: { data: { a: 1 } } })).status).toBe(200);

    await Promise.all(NODES.map((index) => cluster.kill(index)));
    await sleep(Math.max(0, madeMs + (TTL_SECONDS + 2) * 1000 - Date.now()));
    await Promise.all(NODES.map((index) => cluster.restart(index)));

    // From before a node unseals until it serves: the first request must not be the last one that is admitted.
    const asked = async (index: number, isServing: () => boolean): Promise<readonly number[]> => {
      const statuses: number[] = [];
      while (!isServing()) {
        const answers = await Promise.all([
          cluster.request(index, { method: "GET", path: "secret/data/alive", token }),
          post(index, "secret/data/dead", { token, body: { data: { a: 1 } } }),
          post(index, "auth/token/renew-self", { token, body: { increment: "1h" } }),
          post(index, "auth/token/create", { token }),
          post(index, "sys/wrapping/unwrap", { token: wrapping }),
        ]);
        statuses.push(...answers.map(({ status }) => status));
      }
      return statuses;
    };
    let serving = 0;
    const asking = NODES.map((index) => asked(index, () => serving === NODES.length));
    await Promise.all(NODES.map((index) => cluster.openNode(index).then(() => serving++)));
    const statuses = (await Promise.all(asking)).flat();
    expect(statuses.filter((status) => status < 400)).toEqual([]);
    for (const index of NODES) {
      expect((await post(index, "auth/token/renew-self", { token })).status).toBe(403);
      expect((await post(index, "sys/wrapping/unwrap", { token: wrapping })).status).toBe(400);
    }
  }, 180_000);
});
