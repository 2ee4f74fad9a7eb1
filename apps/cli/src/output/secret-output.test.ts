import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Harness, startHarness } from "../testing/harness.ts";

let harness: Harness;
beforeAll(async () => {
  harness = await startHarness();
});
afterAll(() => harness.close());

const run = async (line: string, answer: readonly [status: number, body?: unknown]) => {
  const path = line.split(" ").at(-1);
  harness.routes = Object.fromEntries(
    ["GET", "PUT", "POST", "DELETE"].map((method) => [`${method} /v1/${path}`, answer]),
  );
  return harness.run(line.split(" "));
};
const AUTH = {
  client_token: "hvs.t",
  accessor: "a",
  lease_duration: 2_764_800,
  renewable: true,
  token_policies: ["app", "default"],
  policies: ["app", "default"],
  metadata: {},
};
const WRAP = { token: "hvs.w", accessor: "a", ttl: 300, creation_time: "2030", creation_path: "p" };

describe("a response", () => {
  it.each([
    ["token_duration", { auth: AUTH }, "2764800"],
    ["token_policies", { auth: AUTH }, "[app default]"],
    ["wrapping_token_ttl", { wrap_info: WRAP }, "300"],
    ["lease_duration", { lease_id: "l", lease_duration: 5400, data: {} }, "5400"],
    ["refresh_interval", { lease_id: "", lease_duration: 5400, data: { a: 1 } }, "5400"],
    ["data", { lease_id: "", lease_duration: 0, data: { a: ["b"] } }, '{"a":["b"]}'],
    ["data", { lease_id: "", lease_duration: 0, data: { data: "own" } }, "own"],
    ["list", { data: { list: ["a", 1, true, null, ["b"]] } }, "[a 1 true <nil> [b]]"],
  ])("has the field %s of %j in the format of Vault's tool in a pipe", async (field, body, printed) => {
    expect(await run(`read -field=${field} p`, [200, body])).toEqual({ code: 0, out: printed, err: "" });
  });

  it("has readable durations on a terminal", async () => {
    expect((await run("read p", [200, { auth: AUTH }])).out).toMatch(/^token_duration +768h$/m);
    expect((await run("read p", [200, { lease_id: "", lease_duration: 5405, data: { a: 1 } }])).out).toMatch(
      /^refresh_interval +1h30m5s$/m,
    );
  });

  it("has durations for seconds on a terminal, and stored data unchanged", async () => {
    const data = { default_lease_ttl: 1800, token_period: 0, max: 60 };
    const { out } = await run("read p", [200, { data }]);
    expect(
      out
        .split("\n")
        .slice(2, 5)
        .map((line) => line.split(/ +/)),
    ).toEqual([
      ["default_lease_ttl", "30m"],
      ["max", "60"],
      ["token_period", "0s"],
    ]);
    harness.routes = {
      "GET /v1/sys/internal/ui/mounts/kv/a": [200, { data: { path: "kv/", type: "kv", options: null } }],
      "GET /v1/kv/a": [200, { data: { ttl: 3600 } }],
    };
    expect((await harness.run(["kv", "get", "kv/a"])).out).toMatch(/^ttl +3600$/m);
  });

  it("omits fields that are null", async () => {
    const { code, out, err } = await run("read -field=a p", [200, { data: { a: null, b: 1 } }]);
    expect([code, out, err]).toEqual([1, "", 'Field "a" not present in the response. It has: b.\n']);
  });

  it("with a token has its warnings printed once, also for a single field", async () => {
    for (const line of ["write -force p", "write -force -field=token p"])
      expect((await run(line, [200, { auth: AUTH, warnings: ["careful"] }])).err, line).toBe("WARNING! careful\n");
  });

  it("with only warnings still reports that the write succeeded", async () => {
    const { out, err } = await run("write -force p", [200, { data: null, warnings: ["careful"] }]);
    expect([out, err]).toEqual(["Success! Data written to: p\n", "WARNING! careful\n"]);
  });
});

describe("a path without data", () => {
  const NOTHING = [404, { data: null, warnings: ["use kv get"] }] as const;

  it("shows the server's message", async () => {
    for (const command of ["read", "delete", "list", "write -force"]) {
      const { code, err } = await run(`${command} p`, NOTHING);
      expect([command, code, err]).toEqual([command, 2, expect.stringContaining("WARNING! use kv get")]);
    }
  });

  it("is an empty document if a list was requested as one", async () => {
    expect(await run("list -format=json p", NOTHING)).toEqual({ code: 2, out: "{}\n", err: "" });
    expect(await run("list -format=yaml p", NOTHING)).toEqual({ code: 2, out: "{}\n", err: "" });
  });
});

describe("sys/wrapping/wrap", () => {
  it("uses a TTL of five minutes unless another is given", async () => {
    harness.seen.length = 0;
    await run("write -force sys/wrapping/wrap", [200, { wrap_info: WRAP }]);
    await run("write -force -wrap-ttl=1h sys/wrapping/wrap", [200, { wrap_info: WRAP }]);
    await run("write -force sys/wrapping/rewrap", [200, { wrap_info: WRAP }]);
    expect(harness.seen.map(({ headers }) => headers["x-vault-wrap-ttl"])).toEqual(["5m", "1h", undefined]);
  });
});
