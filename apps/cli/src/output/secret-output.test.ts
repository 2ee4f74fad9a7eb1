import { spawn } from "node:child_process";
import { readFileSync, rmdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Harness, startHarness } from "../testing/harness.ts";

let harness: Harness;
beforeAll(async () => {
  harness = await startHarness();
});
beforeEach(() => {
  harness.seen.length = 0;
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

describe("a secret that the server sends only once", () => {
  const SECRET = "only-once";
  const SHARES = ["operator init", "operator rekey -nonce=n share", "namespace create -key-shares=5 bank"];
  const LOGIN = "login -method=userpass username=alice password=p";
  const WITH_FIELD = ["unwrap", "approvals run id", "namespace lock bank"];
  const run = (line: string, more = {}) => harness.run(line.split(" "), { environment: more });
  const expectSaved = (err: string): void => {
    expect(err).not.toContain(SECRET);
    const file = /saved in (\S+),/.exec(err)?.[1] ?? err;
    expect(readFileSync(file, "utf8")).toContain(SECRET);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    rmSync(file);
    rmdirSync(dirname(file));
  };

  beforeEach(() => {
    harness.routes = {
      "GET /v1/sys/seal-status": [200, {}],
      "PUT /v1/sys/init": [200, { keys_base64: [SECRET] }],
      "PUT /v1/sys/rekey/update": [200, { keys_base64: [SECRET] }],
      "PUT /v1/sys/namespaces/bank": [200, { data: { key_shares: [SECRET] } }],
      "PUT /v1/sys/namespaces/api-lock/lock/bank": [200, { data: { unlock_key: SECRET } }],
      "PUT /v1/sys/wrapping/unwrap": [200, { data: { secret_id: SECRET } }],
      "POST /v1/sys/approvals/run": [200, { data: { secret_id: SECRET } }],
      "POST /v1/auth/userpass/login/alice": [200, { auth: { client_token: SECRET } }],
    };
  });

  it.each(["operator init", "unwrap", "token create", LOGIN])(
    "is not requested by %s in an unknown format",
    async (line) => {
      const codes = [(await run(`${line} -format=jsno`)).code, (await run(line, { VAULT_FORMAT: "jsno" })).code];
      expect([codes, harness.seen]).toEqual([[1, 1], []]);
    },
  );

  it.each([...SHARES, "unwrap"])("is printed by %s -format=raw", async (line) => {
    expect(await run(`${line} -format=raw`)).toEqual({ code: 0, out: expect.stringContaining(SECRET), err: "" });
  });

  it.each(WITH_FIELD)("is saved by %s if -field is wrong", async (line) => {
    const { code, out, err } = await run(`${line} -field=typo`);
    expect([code, out]).toEqual([1, ""]);
    expectSaved(err);
  });

  it("is not left in a file by a login, which can be repeated", async () => {
    const { code, err } = await run(`${LOGIN} -no-store -field=typo`);
    expect(code).toBe(1);
    expect(err).not.toContain("saved");
  });

  it.each(["> /dev/full", "| true"])("is saved if the output goes %s", async (sink) => {
    const program = [process.execPath, "--conditions=source", join(import.meta.dirname, "../../bin/strongroom.js")];
    const env = { ...CHILD_ENVIRONMENT, VAULT_ADDR: harness.address, HOME: "/dev/null" };
    expectSaved(await text(spawn("/bin/sh", ["-c", `"$@" operator init ${sink}`, "sh", ...program], { env }).stderr));
  });
});

describe("a wrapped response", () => {
  const environment = { VAULT_WRAP_TTL: "5m" };

  it.each([
    ["login -token-only -method=userpass username=a password=p", "POST /v1/auth/userpass/login/a"],
    ["operator raft join-token", "POST /v1/sys/storage/raft/join-token"],
    ["list a", "GET /v1/a"],
    ["policy read a", "GET /v1/sys/policies/acl/a"],
  ])("is not taken for an empty one by %s", async (line, request) => {
    harness.routes = { [request]: [200, { data: null, wrap_info: { token: "hvs.w" } }] };
    expect((await harness.run(line.split(" "), { environment })).out).toContain("hvs.w");
  });

  it.each([
    "operator seal -cluster",
    "policy list",
    "audit list",
    "secrets list",
    "token capabilities a",
    "audit search",
    "expiring",
  ])("is not requested by %s, which needs the data", async (line) => {
    await harness.run(line.split(" "), { environment });
    expect(new Set(harness.seen.map(({ headers }) => headers["x-vault-wrap-ttl"]))).toEqual(new Set([undefined]));
  });
});
