/** `leaks scan -match` against a real cluster, through a follower and with narrow tokens. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { afterAll, expect, it } from "vitest";
import { commandAt, threeNodes } from "../three-nodes.ts";

const folder = mkdtempSync(join(tmpdir(), "strongroom-leaks-"));
const VALUES = [
  "first-Kx81-value",
  "second-Kx82-value",
  "hidden-Kx83-value",
  "plain-Kx84-value",
  "12345678901234567891",
];
let cluster: LocalCluster;

threeNodes(async (up) => {
  cluster = up;
  for (const line of [
    `kv put secret/app/db password=${VALUES[0]} port=5432`,
    "kv put secret/app/db password=deleted-Kx80-value",
    "kv delete secret/app/db",
    `kv put secret/app/db password=${VALUES[1]} port=5432`,
    "kv patch secret/app/db port=5433",
    `kv put secret/app/hidden/key value=${VALUES[2]}`,
    "namespace create team",
    "secrets enable -namespace=team -path=old kv",
    `kv put -namespace=team old/app value=${VALUES[3]}`,
  ]) {
    await commandAt(cluster, 0, line);
  }
  await cluster.request(0, { method: "PUT", path: "secret/data/number", body: `{"data":{"id":${VALUES[4]}}}` });
  writeFileSync(join(folder, "log"), `${VALUES.join("\n")}\nport=5432\n`);
});
afterAll(() => rmSync(folder, { recursive: true }));

async function scan(token: string, ...args: string[]) {
  const environment = {
    VAULT_ADDR: cluster.nodes[2]?.apiAddress ?? "",
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: token,
  };
  const { code, out, err } = await run(["leaks", "scan", "-format=json", ...args, folder], { environment });
  for (const value of VALUES) expect(out + err).not.toContain(value);
  const findings: { line: number; secret: object }[] = out === "" ? [] : JSON.parse(out).findings;
  return { code, err, found: findings.map(({ line, secret }) => [line, ...Object.values(secret)].join(" ")) };
}

async function tokenWith(policy: string): Promise<string> {
  await cluster.request(0, { method: "PUT", path: "sys/policies/acl/scanner", body: JSON.stringify({ policy }) });
  return commandAt(cluster, 0, "token create -policy=scanner -field=token");
}

it("names each secret with its key, and tells old values from current ones", async () => {
  expect(await scan(cluster.rootToken, "-match=secret/", "-match=team/old")).toMatchObject({
    code: 1,
    found: [
      "1 secret/app/db 1 false password",
      "2 secret/app/db 3 true password",
      "3 secret/app/hidden/key 1 true value",
      "4 team/old/app 0 true value",
      "5 secret/number 1 true id",
    ],
  });
});

it("matches only what the token may read, and is never clean if that is nothing", async () => {
  const one = 'path "secret/data/app/db" { capabilities = ["read"] }';
  const { found, err } = await scan(
    await tokenWith(`${one}\npath "secret/metadata/*" { capabilities = ["list"] }`),
    "-match=secret/app",
  );
  expect(found).toHaveLength(2);
  expect(err).toContain("such as secret/app/hidden/key");
  const withoutList = await tokenWith(one);
  expect(await scan(withoutList, "-match=secret/app/db")).toMatchObject({
    found,
    err: expect.not.stringContaining("may not read"),
  });
  expect((await scan(withoutList, "-match=secret/")).code).toBe(2);
  expect((await scan("invalid", "-match=secret/")).code).toBe(2);
});

it("reads all versions that a mount keeps, also one by one if the token cannot read a batch", async () => {
  await commandAt(cluster, 0, "secrets enable -path=deep -version=2 kv");
  await commandAt(cluster, 0, "write deep/config max_versions=24");
  for (let version = 1; version <= 25; version++)
    await commandAt(cluster, 0, `kv put deep/a password=${VALUES[version - 1] ?? `other-Kx-${version}`}`);
  const expected = { code: 1, found: [2, 3, 4, 5].map((version) => `${version} deep/a ${version} false password`) };
  expect(await scan(cluster.rootToken, "-match=deep/")).toMatchObject(expected);
  const limited = await commandAt(cluster, 0, "token create -use-limit=100 -field=token");
  expect(await scan(limited, "-match=deep/")).toMatchObject(expected);
});
