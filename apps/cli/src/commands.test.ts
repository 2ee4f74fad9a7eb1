import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { COMMANDS } from "./commands.ts";
import { type Harness, run, startHarness } from "./testing/harness.ts";

const SEALED = {
  type: "shamir",
  initialized: true,
  sealed: true,
  t: 3,
  n: 5,
  progress: 1,
  nonce: "abc",
  version: "0.1.0",
  storage_type: "raft",
};
const OPEN = { ...SEALED, sealed: false, progress: 0, nonce: "", cluster_name: "c", cluster_id: "i" };
const LEADER = {
  ha_enabled: true,
  is_self: true,
  leader_address: "https://a:8200",
  raft_committed_index: 9,
  raft_applied_index: 8,
};

let harness: Harness;
beforeAll(async () => {
  harness = await startHarness();
});
afterAll(() => harness.close());
beforeEach(() => {
  harness.routes = {};
  harness.seen.length = 0;
});
const last = () => harness.seen.at(-1);

describe("status", () => {
  it("exits 0 and shows the leader when the node is unsealed", async () => {
    harness.routes = { "GET /v1/sys/seal-status": [200, OPEN], "GET /v1/sys/leader": [200, LEADER] };
    const { code, out } = await harness.run(["status"]);
    expect(code).toBe(0);
    expect(out).toContain("Sealed                 false");
    expect(out).toContain("Active Node Address    https://a:8200");
    expect(out).toMatch(/^Version +0\.1\.0$/m);
    const both = { ...OPEN, version: "1.17.0", strongroom_version: "0.2.0" };
    harness.routes = { ...harness.routes, "GET /v1/sys/seal-status": [200, both] };
    expect((await harness.run(["status"])).out).toMatch(/^Version +0\.2\.0\nVault API Version +1\.17\.0$/m);
  });

  it("shows the migrations only while a namespace is behind", async () => {
    const shown = async (data: object) => {
      harness.routes = {
        "GET /v1/sys/seal-status": [200, OPEN],
        "GET /v1/sys/leader": [200, LEADER],
        "GET /v1/sys/migrations": [200, { data }],
      };
      return (await harness.run(["status"], { environment: { VAULT_TOKEN: "t" } })).out;
    };
    expect(await shown({ pending: 2, waiting: 1 })).toMatch(
      /^Migrations +namespaces under way: 2, sealed or locked: 1 /m,
    );
    expect(await shown({ pending: 0, waiting: 0 })).not.toContain("Migrations");
  });

  it("shows how many days the audit records cover", async () => {
    const archive = { archive_since: "2029-12-01T00:00:00.000Z", archive_days: 33.5 };
    const data = { records_since: "2030-01-01T00:00:00.000Z", records_days: 2.5, ...archive };
    harness.routes = {
      "GET /v1/sys/seal-status": [200, { ...OPEN, strongroom_version: "0.8.0" }],
      "GET /v1/sys/leader": [200, LEADER],
      "GET /v1/sys/audit-status": [200, { data }],
    };
    const { out } = await harness.run(["status"], { environment: { VAULT_TOKEN: "t" } });
    expect(out).toMatch(/^Audit Records +2\.5 days, since 2030-01-01T00:00:00\.000Z$/m);
    expect(out).toMatch(/^Audit Archive +33\.5 days, since 2029-12-01T00:00:00\.000Z /m);
  });

  it("shows why a node cannot unseal itself, and no such row otherwise", async () => {
    const shown = async (seal: object) => {
      harness.routes = { "GET /v1/sys/seal-status": [200, seal], "GET /v1/sys/leader": [200, LEADER] };
      return (await harness.run(["status"])).out;
    };
    expect(await shown({ ...SEALED, unseal_problem: "no key" })).toMatch(/^Unseal Problem +no key$/m);
    expect(await shown(SEALED)).not.toContain("Unseal Problem");
  });

  it("exits 2 when it is sealed, in every format", async () => {
    harness.routes = { "GET /v1/sys/seal-status": [200, SEALED], "GET /v1/sys/leader": [200, LEADER] };
    const { code, out } = await harness.run(["status"]);
    expect([code, out.includes("Unseal Progress        1/3")]).toEqual([2, true]);
    const json = await harness.run(["status", "-format=json"]);
    expect([json.code, JSON.parse(json.out)]).toEqual([2, { ...SEALED, ...LEADER }]);
  });

  it.each([
    [{ ha_connection_healthy: false }, "no contact to a leader"],
    [{ ha_connection_healthy: false, removed_from_cluster: true }, "removed from the cluster"],
  ])("exits 1 when the node is unsealed but serves no requests: %j", async (health, reason) => {
    harness.routes = {
      "GET /v1/sys/seal-status": [200, OPEN],
      "GET /v1/sys/leader": [200, { ...LEADER, is_self: false, leader_address: "" }],
      "GET /v1/sys/health": [200, health],
    };
    const { code, out, err } = await harness.run(["status"]);
    expect(code).toBe(1);
    expect(out).toContain("Active Node Address    <none>");
    expect(err).toContain(reason);
  });

  it("shows the node's conditions, also if it answers nothing else, and keeps its exit code", async () => {
    const subjects = [{ name: "node-1", detail: "refuses\n\u001b[2J" }];
    const condition = { kind: "k", state: "open", severity: "critical", summary: "It waits.", remedy: "Wait." };
    const conditions = [{ ...condition, subjects, count: 3, since: "2030-01-01T08:00:00.123Z" }];
    const text = "[critical] k: It waits. (node-1: refuses  [2J; 3 in all; since 2030-01-01T08:00:00Z)\n  → Wait.\n";
    harness.routes = {
      "GET /v1/sys/seal-status": [200, OPEN],
      "GET /v1/sys/leader": [200, LEADER],
      "GET /v1/sys/conditions": [200, { data: { conditions, unseen: [] } }],
    };
    expect(await harness.run(["status"])).toMatchObject({ code: 0, out: expect.stringContaining(text) });
    expect(JSON.parse((await harness.run(["status", "-format=json"])).out).conditions).toEqual(conditions);
    harness.routes = { ...harness.routes, "GET /v1/sys/seal-status": [503, { errors: ["waiting"] }] };
    const waiting = await harness.run(["status"], { environment: { VAULT_MAX_RETRIES: "0" } });
    expect(waiting).toMatchObject({ code: 1, err: expect.stringContaining(text) });
  });

  it("says what the list of conditions leaves out", async () => {
    const unseen = ["The token lacks a grant."];
    harness.routes = {
      "GET /v1/sys/seal-status": [200, OPEN],
      "GET /v1/sys/leader": [200, LEADER],
      "GET /v1/sys/conditions": [200, { data: { conditions: [], unseen } }],
    };
    const { code, out } = await harness.run(["status"], { environment: { VAULT_TOKEN: "t" } });
    expect([code, out]).toEqual([0, expect.stringContaining("[unknown] The token lacks a grant.\n")]);
    expect(JSON.parse((await harness.run(["status", "-format=json"])).out).conditions_unseen).toEqual(unseen);
  });

  it("exits 1 when there is no response or an error", async () => {
    const environment = { VAULT_ADDR: "http://127.0.0.1:1" };
    const { code, err } = await harness.run(["status"], { environment });
    expect(code).toBe(1);
    expect(err).toContain("Is the server running there?");
    expect((await harness.run(["status"])).code).toBe(1);
  });
});

describe("operator init", () => {
  const answer = { keys: ["00ff", "01ff"], keys_base64: ["AP8=", "Af8="], root_token: "hvs.root" };
  const shamir = { "GET /v1/sys/seal-status": [200, SEALED] } as const;

  it("prints the shares and the root token once", async () => {
    harness.routes = { ...shamir, "PUT /v1/sys/init": [200, answer] };
    const { code, out } = await harness.run(["operator", "init", "-key-shares=2", "-key-threshold=2"]);
    expect(code).toBe(0);
    expect(out).toContain("Unseal Key 1: AP8=\nUnseal Key 2: Af8=\n\nInitial Root Token: hvs.root\n");
    expect(last()?.body).toBe('{"secret_shares":2,"secret_threshold":2}');
    await harness.run(["operator", "init", "-n=1", "-t=1"]);
    expect(last()?.body).toBe('{"secret_shares":1,"secret_threshold":1}');
  });

  it("prints JSON in the format of Vault's tool", async () => {
    harness.routes = { ...shamir, "PUT /v1/sys/init": [200, answer] };
    expect(JSON.parse((await harness.run(["operator", "init", "-format=json"])).out)).toEqual({
      unseal_keys_b64: ["AP8=", "Af8="],
      unseal_keys_hex: ["00ff", "01ff"],
      unseal_shares: 5,
      unseal_threshold: 3,
      root_token: "hvs.root",
    });
  });

  it("asks for recovery keys where key services unseal the cluster", async () => {
    const keys = { recovery_keys: ["00ff"], recovery_keys_base64: ["AP8="] };
    harness.routes = {
      "GET /v1/sys/seal-status": [200, { ...SEALED, type: "awskms", recovery_seal: true }],
      "PUT /v1/sys/init": [200, { keys: [], keys_base64: [], ...keys, root_token: "hvs.root" }],
    };
    const { out } = await harness.run(["operator", "init", "-recovery-shares=1", "-recovery-threshold=1"]);
    expect(out).toContain("Recovery Key 1: AP8=\n\nInitial Root Token: hvs.root\n");
    expect(last()?.body).toBe('{"recovery_shares":1,"recovery_threshold":1}');
    expect(JSON.parse((await harness.run(["operator", "init", "-format=json"])).out)).toMatchObject({
      unseal_keys_b64: [],
      recovery_keys_b64: ["AP8="],
      recovery_keys_shares: 5,
      recovery_keys_threshold: 3,
    });
  });

  it("shows with -status whether the cluster is initialized", async () => {
    harness.routes = { "GET /v1/sys/init": [200, { initialized: true }] };
    expect((await harness.run(["operator", "init", "-status"])).code).toBe(0);
    harness.routes = { "GET /v1/sys/init": [200, { initialized: false }] };
    expect((await harness.run(["operator", "init", "-status"])).code).toBe(2);
    harness.routes = { "GET /v1/sys/init": [500, { errors: ["internal error"] }] };
    expect((await harness.run(["operator", "init", "-status"])).code).toBe(1);
  });

  it("exits 2 with the server's message if another request was first", async () => {
    harness.routes = { ...shamir, "PUT /v1/sys/init": [400, { errors: ["Vault is already initialized"] }] };
    const { code, err } = await harness.run(["operator", "init"]);
    expect([code, err.includes("* Vault is already initialized")]).toEqual([2, true]);
  });
});

describe("operator unseal", () => {
  beforeEach(() => {
    harness.routes = { "PUT /v1/sys/unseal": [200, SEALED] };
  });

  it("prompts for the share without echoing it", async () => {
    const { code, out, err } = await harness.run(["operator", "unseal"], { typed: " AP8= " });
    expect([code, last()?.body]).toEqual([0, '{"key":"AP8=","members":true}']);
    expect(err).toBe("Unseal Key (will be hidden): ");
    expect(out).toContain("Unseal Progress   1/3");
    expect(out + err).not.toContain("AP8=");
  });

  it("shows no progress after the last share", async () => {
    harness.routes = { "PUT /v1/sys/unseal": [200, { ...SEALED, sealed: false, progress: 3, nonce: "" }] };
    expect((await harness.run(["operator", "unseal", "AP8="])).out).toMatch(/Threshold +3\n$/);
  });

  it("reads the share from standard input, or accepts it as an argument with a warning on a terminal", async () => {
    await harness.run(["operator", "unseal", "-"], { input: "AP8=\n" });
    expect(last()?.body).toBe('{"key":"AP8=","members":true}');
    const { err } = await harness.run(["operator", "unseal", "AP8="], { interactive: true });
    expect([last()?.body, err.includes("history")]).toEqual(['{"key":"AP8=","members":true}', true]);
  });

  it("names the members that are unsealed, and those that are not", async () => {
    const members = [
      { name: "node-0", online: true, sealed: false },
      { name: "node-1", online: true, sealed: true },
      { name: "node-2", online: false, sealed: null },
    ];
    harness.routes = { "PUT /v1/sys/unseal": [200, { ...SEALED, sealed: false, progress: 0, members }] };
    const { out } = await harness.run(["operator", "unseal", "AP8="]);
    expect(out).toMatch(/^Members +unsealed: node-0; still sealed: node-1; offline: node-2$/m);
  });

  it("resets, and refuses an empty share", async () => {
    await harness.run(["operator", "unseal", "-reset"]);
    expect(last()?.body).toBe('{"reset":true}');
    expect((await harness.run(["operator", "unseal"], { typed: "" })).code).toBe(1);
  });

  it("never sends a share to a remote server whose certificate is not verified", async () => {
    const unchecked = { VAULT_SKIP_VERIFY: "true", VAULT_ADDR: "https://vault.example:8200" };
    for (const args of [["unseal"], ["init"]]) {
      const { code, err } = await harness.run(["operator", ...args], { typed: "AP8=", environment: unchecked });
      expect([code, err.includes("-ca-fingerprint")]).toEqual([1, true]);
    }
    const flag = ["-tls-skip-verify", "-address=https://10.0.0.1:8200"];
    expect((await harness.run(["operator", "unseal", ...flag], { typed: "AP8=" })).code).toBe(1);
    expect(harness.seen).toEqual([]);
  });
});

describe("operator seal and raft", () => {
  it("seals", async () => {
    harness.routes = { "PUT /v1/sys/seal": [204] };
    expect(await harness.run(["operator", "seal"])).toMatchObject({ code: 0, out: "Success! The node is sealed.\n" });
  });

  it("seals every member, the node at -address last, and names those that it could not seal", async () => {
    const servers = [
      { node_id: "node-0", api_address: harness.address },
      { node_id: "node-1", api_address: "http://127.0.0.1:1" },
    ];
    harness.routes = {
      "GET /v1/sys/storage/raft/configuration": [200, { data: { config: { servers } } }],
      "PUT /v1/sys/seal": [204],
    };
    const { code, out, err } = await harness.run(["operator", "seal", "-cluster"]);
    expect(out).toBe(`Sealed: this node (${harness.address})\n`);
    expect(err).toContain("Not sealed: node-1 (http://127.0.0.1:1)");
    expect(code).toBe(2);
    harness.routes = {
      ...harness.routes,
      "GET /v1/sys/storage/raft/configuration": [200, { data: { config: { servers: [servers[0]] } } }],
    };
    expect((await harness.run(["operator", "seal", "-cluster"])).code).toBe(0);
  });

  it("lists the peers", async () => {
    const servers = [
      { node_id: "node-0", address: "127.0.0.1:8201", leader: true, voter: true },
      { node_id: "node-1", address: "127.0.0.1:8211", leader: false, voter: false },
    ];
    harness.routes = { "GET /v1/sys/storage/raft/configuration": [200, { data: { config: { servers } } }] };
    expect((await harness.run(["operator", "raft", "list-peers"])).out).toBe(`Node     Address          State      Voter
----     -------          -----      -----
node-0   127.0.0.1:8201   leader     true
node-1   127.0.0.1:8211   follower   false
`);
  });

  it("lists which peers are sealed and how far they have caught up, if the server reports it", async () => {
    const common = { leader: false, voter: true };
    const servers = [
      { ...common, node_id: "node-0", address: "a:1", online: true, sealed: false, entries_behind: 0 },
      { ...common, node_id: "node-1", address: "b:1", online: true, sealed: true, entries_behind: 12 },
      { ...common, node_id: "node-2", address: "c:1", online: false, sealed: null, entries_behind: null },
    ];
    harness.routes = { "GET /v1/sys/storage/raft/configuration": [200, { data: { config: { servers } } }] };
    const { out } = await harness.run(["operator", "raft", "list-peers"]);
    expect(out.trimEnd().split("\n")).toEqual([
      "Node     Address   State      Voter   Sealed    Entries Behind",
      "----     -------   -----      -----   ------    --------------",
      "node-0   a:1       follower   true    false     0",
      "node-1   b:1       follower   true    true      12",
      "node-2   c:1       follower   true    offline",
    ]);
  });

  it("removes a peer", async () => {
    harness.routes = { "POST /v1/sys/storage/raft/remove-peer": [204] };
    expect((await harness.run(["operator", "raft", "remove-peer", "node-1"])).code).toBe(0);
    expect(JSON.parse(last()?.body ?? "")).toEqual({ server_id: "node-1" });
  });

  it("creates a join token with the given limits", async () => {
    harness.routes = { "POST /v1/sys/storage/raft/join-token": [200, { data: { token: "srjoin.x" } }] };
    const limits = ["-name=node-1", "-cidr=10.0.0.0/8", "-ttl=5m", "-open"];
    const { out } = await harness.run(["operator", "raft", "join-token", "-field=token", ...limits]);
    expect(out).toBe("srjoin.x");
    expect(JSON.parse(last()?.body ?? "")).toEqual({ name: "node-1", cidr: "10.0.0.0/8", ttl: "5m", open: true });
  });
});

describe("read, write, list and delete", () => {
  it("read", async () => {
    harness.routes = { "GET /v1/secret/config": [200, '{"data":{"max_versions":1.50,"list":[1,"a"]}}'] };
    expect((await harness.run(["read", "secret/config", "x=1"])).out).toBe(
      "Key            Value\n---            -----\nlist           [1 a]\nmax_versions   1.50\n",
    );
    expect(last()?.url).toBe("/v1/secret/config?x=1");
    expect((await harness.run(["read", "-format=raw", "secret/config"])).out).toBe(
      '{"data":{"max_versions":1.50,"list":[1,"a"]}}',
    );
    expect((await harness.run(["read", "nothing/here"])).code).toBe(2);
  });

  it("write", async () => {
    harness.routes = { "PUT /v1/secret/config": [204] };
    const written = await harness.run(["write", "secret/config", "max_versions=5"]);
    expect([written.out, last()?.body]).toEqual(["Success! Data written to: secret/config\n", '{"max_versions":"5"}']);
    expect((await harness.run(["write", "secret/config"])).code).toBe(1);
    expect((await harness.run(["write", "-f", "secret/config"])).code).toBe(0);
  });

  it("list", async () => {
    harness.routes = { "GET /v1/secret/metadata": [200, { data: { keys: ["a", "b"] } }] };
    expect((await harness.run(["list", "-format=raw", "secret/metadata/"])).out).toBe("a\nb\n");
  });

  it("delete", async () => {
    harness.routes = { "DELETE /v1/secret/data/a%20b": [204] };
    expect((await harness.run(["delete", "secret/data/a b"])).out).toContain("Success!");
    expect((await harness.run(["delete", "secret/data/other"])).code).toBe(2);
  });
});

describe("token lookup", () => {
  it("shows the current token, or one from standard input", async () => {
    harness.routes = {
      "GET /v1/auth/token/lookup-self": [200, { data: { id: "hvs.test" } }],
      "POST /v1/auth/token/lookup": [200, { data: { id: "hvs.other" } }],
    };
    expect((await harness.run(["token", "lookup", "-field=id"])).out).toBe("hvs.test");
    expect((await harness.run(["token", "lookup", "-field=id", "-"], { input: "hvs.other\n" })).out).toBe("hvs.other");
    expect(last()?.body).toBe('{"token":"hvs.other"}');
  });
});

describe("server errors", () => {
  it.each([
    [503, ["Vault is sealed"], "strongroom operator unseal"],
    [403, ["1 error occurred:\n\t* permission denied\n\n"], "strongroom token lookup"],
    [501, [], "strongroom operator init"],
  ])("%i exits 2 and suggests what to do", async (status, errors, advice) => {
    harness.routes = { "GET /v1/a": [status, { errors }] };
    const { code, err } = await harness.run(["read", "a"]);
    expect(code).toBe(2);
    expect(err).toContain(`URL: GET ${harness.address}/v1/a\nCode: ${status}. Errors:\n`);
    expect(err).toContain(advice);
    expect(err).not.toContain("hvs.test");
  });

  it("show the request's id in the audit records", async () => {
    harness.routes = { "GET /v1/a": [400, { errors: ["no"], request_id: "8b5cd2b6-a057" }] };
    expect((await harness.run(["read", "a"])).err).toContain("\n* no\n\nRequest: 8b5cd2b6-a057\n");
  });

  it("are handled even if the response is not JSON", async () => {
    harness.routes = { "GET /v1/a": [502, "<html>"] };
    expect((await harness.run(["read", "a"])).code).toBe(2);
  });
});

describe("address and token", () => {
  it("prefer flags, then STRONGROOM_*, BAO_*, VAULT_*, then ~/.vault-token", async () => {
    const home = mkdtempSync(join(tmpdir(), "strongroom-home-"));
    writeFileSync(join(home, ".vault-token"), "hvs.file\n");
    const token = async (environment: Record<string, string>) => {
      await run(["read", "a"], { environment: { STRONGROOM_ADDR: harness.address, HOME: home, ...environment } });
      return last()?.headers["x-vault-token"];
    };
    expect(await token({})).toBe("hvs.file");
    expect(await token({ VAULT_TOKEN: "v" })).toBe("v");
    expect(await token({ VAULT_TOKEN: "v", BAO_TOKEN: "b" })).toBe("b");
    expect(await token({ VAULT_TOKEN: "v", BAO_TOKEN: "b", STRONGROOM_TOKEN: "s" })).toBe("s");
    expect(await token({ VAULT_TOKEN: "v\r\n", BAO_TOKEN: "", STRONGROOM_TOKEN: "\n" })).toBe("v");
    rmSync(home, { recursive: true });
    const before = harness.seen.length;
    await harness.run(["read", `-address=${harness.address}`, "-namespace=team", "a"], {
      environment: { VAULT_ADDR: "http://127.0.0.1:1" },
    });
    expect(harness.seen.length).toBe(before + 1);
    expect(last()?.headers["x-vault-namespace"]).toBe("team");
  });

  it.each([
    [["-address=ftp://x"], {}, "Invalid address"],
    [["-ca-cert=/nonexistent.pem"], {}, "/nonexistent.pem"],
    [["-ca-fingerprint=abc"], {}, "64 hexadecimal digits"],
    [["-format=xml"], {}, "table, json, yaml or raw"],
    [[], { VAULT_FORMAT: "xml" }, "table, json, yaml or raw"],
  ])("refuses %j with %j", async (flags, environment, text) => {
    const { code, err } = await harness.run(["read", ...flags, "a"], { environment });
    expect([code, err.includes(text)]).toEqual([1, true]);
    expect(harness.seen).toEqual([]);
  });
});

describe("help", () => {
  it("shows all commands, and exits 0 if requested", async () => {
    for (const word of ["help", "-h", "-help", "--help"]) {
      const { code, out } = await run([word, "all"]);
      expect(code).toBe(0);
      for (const name of Object.keys(COMMANDS)) expect(out).toContain(`  ${name}`);
    }
    expect((await run([])).code).toBe(1);
  });

  it.each(Object.keys(COMMANDS))("%s -h", async (name) => {
    const { code, out } = await run([...name.split(" "), "-h"]);
    expect(code).toBe(0);
    expect(out).toMatch(new RegExp(`^Usage: strongroom ${name} `));
    expect((await run(["help", ...name.split(" ")])).out).toBe(out);
  });

  it("shows a group's commands", async () => {
    expect(await run(["operator", "raft", "-h"])).toMatchObject({
      code: 0,
      out: expect.stringContaining("list-peers"),
    });
    expect(await run(["kv", "frobnicate"])).toMatchObject({ code: 1, err: expect.stringContaining("kv metadata put") });
  });

  it("suggests the probable command", async () => {
    expect((await run(["stauts"])).err).toContain('Did you mean "status"?');
    expect((await run(["frobnicate"])).err).not.toContain("Did you mean");
    expect((await run(["status", "-fromat=json"])).err).toContain("-format");
  });

  it("checks the number of arguments", async () => {
    expect((await run(["read"])).err).toContain("Not enough arguments");
    expect((await run(["status", "x"])).err).toContain("Too many arguments");
  });

  it("prints the version in four ways", async () => {
    const outs = await Promise.all([["version"], ["-v"], ["-version"], ["--version"]].map((args) => run(args)));
    for (const { code, out } of outs) {
      expect(code).toBe(0);
      expect(out).toMatch(/^Strongroom v\d+\.\d+\.\d+ \(Node \d/);
    }
  });
});

describe("demo", () => {
  it.each([
    [["-nodes=0"], "1 to 99"],
    [["-nodes=2", "-tour"], "at least 3"],
    [["-base-port=65530"], "65536"],
  ])("refuses %j before it starts anything", async (flags, text) => {
    const { code, err } = await run(["demo", ...flags]);
    expect([code, err.includes(text)]).toEqual([1, true]);
  });
});
