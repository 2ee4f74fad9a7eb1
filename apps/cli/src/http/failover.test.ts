/** Commands with several addresses, against a node in memory behind relays that fail on purpose. */
import { type IncomingHttpHeaders, request } from "node:http";
import { startTestServer } from "@strongroom/api/testing";
import { freePort, serve } from "@strongroom/network/testing";
import { kvFactory } from "@strongroom/secrets";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Result, run } from "../testing/harness.ts";

interface Faults {
  /** Passes a write on, and breaks the connection instead of these responses. */
  readonly losesResponse?: "all" | "success";
  readonly dropsKey?: true;
  /** Reports the local time instead of the cluster's, which is years away. */
  readonly hasWrongClock?: true;
}

let server: Awaited<ReturnType<typeof startTestServer>>;
let [direct, down] = ["", ""];

beforeAll(async () => {
  server = await startTestServer(kvFactory);
  [direct, down] = [`http://127.0.0.1:${server.port}`, `http://127.0.0.1:${await freePort()}`];
});
afterAll(() => server.close());

function at(addresses: readonly string[], ...args: string[]): Promise<Result> {
  return run(args, { environment: { VAULT_ADDR: addresses.join(","), VAULT_TOKEN: server.node.rootToken } });
}

/** `writes` has the idempotency key of each write that has arrived. */
async function relay({ losesResponse, dropsKey, hasWrongClock }: Faults = {}) {
  const writes: IncomingHttpHeaders[string][] = [];
  const { url } = await serve((incoming, response) => {
    const { method, headers } = incoming;
    if (method !== "GET") writes.push(headers["idempotency-key"]);
    if (dropsKey) delete headers["idempotency-key"];
    const passed = request(direct + String(incoming.url), { method, headers, agent: false }, (answer) => {
      const date = new Date(hasWrongClock ? Date.now() : server.node.dependencies.clock.wallMs()).toUTCString();
      const isLost = losesResponse === "all" || (losesResponse === "success" && answer.statusCode === 200);
      if (isLost && method !== "GET") incoming.socket.destroy();
      else answer.pipe(response.writeHead(answer.statusCode ?? 0, { ...answer.headers, date }));
    });
    incoming.pipe(passed);
  });
  return { url, writes };
}

async function versionOf(name: string): Promise<unknown> {
  const { out } = await at([direct], "read", "-field=current_version", `secret/metadata/${name}`);
  return Number(out);
}

describe("a command with several addresses", () => {
  it("goes on to the next node", async () => {
    const sealed = await serve((_, response) => response.writeHead(503).end('{"errors":["Vault is sealed"]}'));
    const addresses = [down, sealed.url, (await relay()).url];
    expect((await at(addresses, "kv", "put", "secret/next", "a=1")).code).toBe(0);
    expect((await at(addresses, "kv", "get", "-field=a", "secret/next")).out).toBe("1");
    expect((await at(addresses, "kv", "watch", "-after=wrong", "secret/next")).err).toContain(`GET ${addresses[2]}/`);
  });

  it("leaves a hanging node of an import's source after VAULT_CLIENT_TIMEOUT", async () => {
    const hanging = await serve(() => {});
    const { rootToken } = server.node;
    const environment = { VAULT_ADDR: direct, VAULT_TOKEN: rootToken, VAULT_REMOTE_TOKEN: rootToken };
    const { code, err } = await run(["import", "-plan", `${hanging.url},${down}`], {
      environment: { ...environment, VAULT_CLIENT_TIMEOUT: "1s", VAULT_MAX_RETRIES: "0" },
    });
    expect([code, hanging.sockets.length > 0]).toEqual([2, true]);
    expect(err).toContain(`Cannot reach ${down}`);
  });

  it("names each node if none answers", async () => {
    const other = `http://127.0.0.1:${await freePort()}`;
    const { code, err } = await at([down, other], "read", "a");
    expect([code, err.match(/Cannot reach [^ ]+:/g)]).toEqual([2, [`Cannot reach ${down}:`, `Cannot reach ${other}:`]]);
  });

  it("repeats a write whose response was lost, which takes effect once", async () => {
    const [first, second] = [await relay({ losesResponse: "success" }), await relay()];
    expect((await at([first.url, second.url], "kv", "put", "secret/once", "a=1")).code).toBe(0);
    expect([second.writes, await versionOf("once")]).toEqual([first.writes.slice(-1), 1]);
  });

  it("does not repeat it where the key is ignored", async () => {
    const [first, second] = [await relay({ losesResponse: "all", dropsKey: true }), await relay({ dropsKey: true })];
    const { code, err } = await at([first.url, second.url], "kv", "put", "secret/doubt", "a=1");
    expect([code, err]).toEqual([2, expect.stringContaining("The change may have been made")]);
    expect([second.writes, await versionOf("doubt")]).toEqual([[], 1]);
  });

  it("does not repeat a write to an endpoint that is an effect", async () => {
    const [first, second] = [await relay({ losesResponse: "all" }), await relay()];
    expect((await at([first.url, second.url], "operator", "step-down")).err).toContain("The change may have been made");
    expect([first.writes, second.writes]).toEqual([[undefined], []]);
  });

  it("succeeds with a wrong local clock", async () => {
    expect(Math.abs(Date.now() - server.node.dependencies.clock.wallMs())).toBeGreaterThan(3_600_000);
    const [right, wrong, lost] = [
      await relay(),
      await relay({ hasWrongClock: true }),
      await relay({ losesResponse: "all" }),
    ];
    for (const addresses of [
      [right.url, down],
      [wrong.url, down],
      [lost.url, right.url],
    ]) {
      expect((await at(addresses, "kv", "put", "secret/clock", "a=1")).code).toBe(0);
    }
    expect([wrong.writes.at(-1), await versionOf("clock")]).toEqual([undefined, 3]);
  });
});

describe("a command about one node", () => {
  const sealedNode = async () => {
    const seen: string[] = [];
    const { url } = await serve(({ method, url: target }, response) => {
      seen.push(`${method} ${target}`);
      response.end('{"initialized":true,"sealed":true}');
    });
    return { url, seen };
  };

  it("shows the status of an unsealed node, and what the others are", async () => {
    const sealed = await sealedNode();
    const { out, err } = await at([down, sealed.url, direct], "status");
    expect(out).toMatch(/Sealed +false/);
    expect(err).toBe(`${down}: no answer\n${sealed.url}: sealed\n${direct}: unsealed (this command uses it)\n`);
  });

  it("gives a share to a sealed node", async () => {
    const sealed = await sealedNode();
    await at([direct, sealed.url], "operator", "unseal", "share");
    expect(sealed.seen.at(-1)).toBe("PUT /v1/sys/unseal");
  });

  it.each(["seal", "init"])("never chooses the node to %s", async (verb) => {
    const { url, writes } = await relay();
    const { code, err } = await at([down, url], "operator", verb);
    expect([code, err, writes]).toEqual([1, expect.stringContaining("Name that node with -address"), []]);
  });
});

describe("an HTTP error", () => {
  it("has its code in a header, and Vault's body", async () => {
    const token = (await at([direct], "token", "create", "-policy=default", "-field=token")).out;
    const codesOf = async (path: string, headers: Record<string, string>): Promise<unknown> => {
      const response = await fetch(`${direct}/v1/${path}`, { headers });
      const members = Object.keys((await response.json()) as object).filter((name) => name !== "request_id");
      return [response.headers.get("strongroom-code"), response.headers.get("strongroom-subcode"), ...members];
    };
    const root = { "x-vault-token": server.node.rootToken };
    expect([
      await codesOf("sys/mounts", { "x-vault-token": "hvs.unknown" }),
      await codesOf("sys/mounts", { "x-vault-token": token }),
      await codesOf("sys/internal/ui/mounts/secret", { "x-vault-token": token }),
      await codesOf("secret/data/missing", root),
      await codesOf("secret/data/a", { ...root, "x-vault-namespace": "missing" }),
    ]).toEqual([
      ["permission_denied", "invalid_token", "errors"],
      ["permission_denied", "denied", "errors"],
      ["permission_denied", "hidden_mount", "errors"],
      ["not_found", null, "errors"],
      ["namespace_not_found", null, "errors"],
    ]);
  });
});
