/** How flags and environment variables determine the connection. */
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServerCertificates } from "@strongroom/cluster";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Harness, run, startHarness } from "../testing/harness.ts";

let harness: Harness;

beforeEach(async () => {
  harness = await startHarness({ "GET /v1/a": [200, { data: { v: "1" } }], "PUT /v1/a": [204] });
});

afterEach(() => harness.close());

const read = (environment: Readonly<Record<string, string>>, ...flags: string[]) =>
  harness.run(["read", ...flags, "-field=v", "a"], { environment });

describe("the server's address", () => {
  const nowhere = "http://127.0.0.1:1";

  it("is that of an agent if one is configured, and a flag takes precedence over the environment", async () => {
    expect((await read({ VAULT_ADDR: nowhere, VAULT_AGENT_ADDR: harness.address })).out).toBe("1");
    expect((await read({ VAULT_AGENT_ADDR: nowhere }, `-address=${harness.address}`)).out).toBe("1");
    expect((await read({}, `-address=${nowhere}`, `-agent-address=${harness.address}`)).out).toBe("1");
  });

  it("can have a path, which precedes the path of every request", async () => {
    harness.routes = { "GET /vault/v1/a": [200, { data: { v: "behind" } }] };
    for (const slash of ["", "/"]) {
      expect((await read({ VAULT_ADDR: `${harness.address}/vault${slash}` })).out).toBe("behind");
    }
    const { out } = await harness.run(["read", "-output-curl-string", "a"], {
      environment: { VAULT_ADDR: "https://host/vault" },
    });
    expect(out).toContain("'https://host/vault/v1/a'");
  });

  it("is corrected in the error if the server uses the other scheme", async () => {
    const wrong = harness.address.replace("http:", "https:");
    expect((await read({ VAULT_ADDR: wrong })).err).toMatch(/uses HTTP,.* set -address or VAULT_ADDR to http:\/\/127/);

    const directory = mkdtempSync(join(tmpdir(), "strongroom-scheme-"));
    const world = { clock: nodeClock, entropy: nodeEntropy };
    const { certPem, keyPem } = createServerCertificates({ directory, hosts: ["127.0.0.1"], ...world });
    const server = createTlsServer({ cert: certPem, key: keyPem });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    const { err, code } = await read({ VAULT_ADDR: `http://127.0.0.1:${port}` });
    server.close();
    server.closeAllConnections();
    rmSync(directory, { recursive: true });
    expect([code, err]).toEqual([2, expect.stringContaining(`uses HTTPS`)]);
    expect(err).toContain(`https://127.0.0.1:${port}`);
  });

  it("may belong to another program, whose response is shown", async () => {
    harness.routes = { "GET /v1/a": [400, "Client sent an HTTP request to an HTTPS server.\n"] };
    expect((await read({})).err).toContain("uses HTTPS");
    harness.routes = { "GET /v1/a": [502, "<h1>Bad\u001b[31m\n Gateway</h1>"] };
    expect((await read({})).err).toMatch(/Code: 502.*\n\n<h1>Bad \[31m Gateway<\/h1>/);
  });

  it("is reached through a proxy if one is configured", async () => {
    harness.routes = { "GET http://vault.invalid/v1/a": [200, { data: { v: "proxied" } }] };
    for (const name of ["VAULT_PROXY_ADDR", "VAULT_HTTP_PROXY", "STRONGROOM_PROXY_ADDR"]) {
      const { out } = await read({ VAULT_ADDR: "http://vault.invalid", [name]: harness.address });
      expect([name, out]).toEqual([name, "proxied"]);
    }
    const proxy = harness.address.replace("//", "//me:pass@");
    const environment = { VAULT_ADDR: "http://vault.invalid", VAULT_PROXY_ADDR: proxy };
    const curl = await harness.run(["read", "-output-curl-string", "a"], { environment });
    expect(curl.out).toContain(`curl --proxy '${harness.address}' -H`);
  });

  it("is refused for an invalid proxy, whose password is not repeated", async () => {
    const { code, err } = await read({ VAULT_PROXY_ADDR: "me:pass@host" });
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(/^Invalid VAULT_PROXY_ADDR: give the proxy's URL, such as http/),
    ]);
    expect(err).not.toContain("pass");
  });

  it("is refused with a CA fingerprint and a proxy", async () => {
    const environment = { VAULT_ADDR: "https://vault.invalid", VAULT_PROXY_ADDR: harness.address };
    const { code, err } = await harness.run(["read", `-ca-fingerprint=${"00".repeat(32)}`, "a"], { environment });
    expect([code, err, harness.seen]).toEqual([1, expect.stringContaining("Give the CA with -ca-cert"), []]);
  });
});

describe("a path", () => {
  it.each(["a/../b", "a/./b", "..", "a//b", "../sys/seal", "a/.."])(
    "with other segments than names is never sent: %s",
    async (path) => {
      for (const args of [
        ["read", path],
        ["write", path, "a=b"],
        ["delete", path],
        ["list", path],
        ["kv", "put", `secret/${path}`, "a=b"],
        ["kv", "metadata", "delete", "-mount=secret", path],
        ["policy", "read", path],
        ["login", "-method=userpass", `username=${path}`, "password=x"],
        ["read", "-output-curl-string", path],
      ]) {
        const { code, err } = await harness.run(args);
        expect([args[0], code, err]).toEqual([args[0], 1, expect.stringContaining("Invalid path")]);
      }
      expect(harness.seen).toEqual([]);
    },
  );
});

describe("a token", () => {
  it("that no header can contain is named as the cause", async () => {
    const { code, err } = await read({ VAULT_TOKEN: "hvs.a\nhvs.b" });
    expect([code, err]).toEqual([1, expect.stringContaining("VAULT_TOKEN")]);
    expect(err).not.toContain("hvs.");
  });
});

describe("Vault's additional headers", () => {
  it("are sent if they are set", async () => {
    await read({}, "-mfa=totp:123456", "-policy-override");
    await read({ VAULT_MFA: "totp:1" });
    await read({});
    expect(harness.seen.map(({ headers }) => [headers["x-vault-mfa"], headers["x-vault-policy-override"]])).toEqual([
      ["totp:123456", "true"],
      ["totp:1", undefined],
      [undefined, undefined],
    ]);
  });
});

describe("VAULT_MAX_RETRIES", () => {
  const status = async (code: number, command: readonly string[], retries?: string): Promise<number> => {
    harness.seen.length = 0;
    harness.routes = { "GET /v1/a": [code, { errors: [] }], "PUT /v1/a": [code, { errors: [] }] };
    await harness.run(command, { environment: retries === undefined ? {} : { VAULT_MAX_RETRIES: retries } });
    return harness.seen.length;
  };

  it("retries reads after temporary errors, and writes only if they had no effect", async () => {
    const [get, put] = [
      ["read", "a"],
      ["write", "a", "v=1"],
    ] as const;
    expect([await status(503, get), await status(503, get, "0")]).toEqual([1, 1]);
    const tries = async (command: readonly string[]): Promise<readonly number[]> => {
      const counts = [];
      for (const code of [400, 404, 412, 429, 500, 501, 503]) counts.push(await status(code, command, "1"));
      return counts;
    };
    expect(await tries(get)).toEqual([1, 1, 2, 2, 2, 1, 2]);
    expect(await tries(put)).toEqual([1, 1, 2, 2, 1, 1, 2]);
  }, 30_000);

  it("returns the response when the server is back", async () => {
    const server = createServer((_request, response) => response.end(JSON.stringify({ data: { v: "late" } })));
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    await new Promise((resolve) => server.close(resolve));
    const environment = { VAULT_ADDR: `http://127.0.0.1:${port}`, VAULT_MAX_RETRIES: "5" };
    const reading = run(["read", "-field=v", "a"], { environment });
    await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
    expect((await reading).out).toBe("late");
    await new Promise((resolve) => server.close(resolve));
  }, 30_000);

  it("never repeats a write whose connection broke", async () => {
    const seen: string[] = [];
    const server = createServer((request) => {
      seen.push(`${request.method} ${request.url}`);
      request.socket.resetAndDestroy();
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const environment = { VAULT_ADDR: address, VAULT_MAX_RETRIES: "1" };
    expect((await run(["write", "a", "v=1"], { environment })).code).toBe(2);
    expect(seen.splice(0)).toEqual(["PUT /v1/a", "GET /v1/sys/health"]);
    expect((await run(["read", "a"], { environment })).code).toBe(2);
    expect(seen).toEqual(["GET /v1/a", "GET /v1/a"]);
    await new Promise((resolve) => server.close(resolve));
  });

  it("must be a whole number", async () => {
    const { code, err } = await read({ VAULT_MAX_RETRIES: "-1" });
    expect([code, err]).toEqual([1, 'Invalid VAULT_MAX_RETRIES "-1": give a whole number.\n']);
  });
});

describe("VAULT_CLIENT_TIMEOUT", () => {
  it("limits the time to wait for a response", async () => {
    const server = createServer(() => undefined);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    for (const [timeout, seconds] of Object.entries({ 1: 1, "100ms": 0.1 })) {
      const environment = { VAULT_ADDR: address, VAULT_CLIENT_TIMEOUT: timeout };
      const { code, err } = await run(["read", "a"], { environment });
      expect([code, err]).toEqual([2, expect.stringContaining(`no response within ${seconds} s;`)]);
    }
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  it("is a number of seconds or a duration, and 0 is unlimited", async () => {
    for (const timeout of ["0", "90", "2m", "9000h"])
      expect((await read({ VAULT_CLIENT_TIMEOUT: timeout })).out).toBe("1");
    for (const timeout of ["soon", "-1"]) {
      const { code, err } = await read({ VAULT_CLIENT_TIMEOUT: timeout });
      expect([code, err]).toEqual([1, expect.stringContaining(`Invalid VAULT_CLIENT_TIMEOUT "${timeout}"`)]);
    }
  });
});
