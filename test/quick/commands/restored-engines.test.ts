/** Access that an engine's roles, keys and leases had withdrawn after the backup. */
import { expect, it } from "vitest";
import { restored } from "./restored-site.ts";
import { Site } from "./site.ts";

const ROLE = { allow_any_name: true, key_type: "ec", ttl: "1h" };

async function open(): Promise<Site> {
  const site = await Site.open();
  for (const type of ["pki", "transit"]) await site.write(`sys/mounts/${type}`, { type });
  await site.write("pki/root/generate/internal", { common_name: "CA", key_type: "ec", ttl: "700h" });
  await site.write("pki/roles/any", ROLE);
  await site.write("pki/roles/leased", { ...ROLE, generate_lease: true });
  await site.write("transit/keys/k", {});
  await site.write("transit/keys/k/config", { deletion_allowed: true });
  return site;
}

it.each([
  ["delete pki/roles/any", ["withdrawn pki/roles/any"], false],
  ["write pki/roles/any allowed_domains=example.com", ["access pki/roles/any"], false],
  ["write transit/keys/k/config deletion_allowed=false", ["access transit/keys/k/config"], false],
  ["delete transit/keys/k/soft-delete", ["withdrawn transit/keys/k/soft-delete"], false],
  ["secrets disable pki", ["withdrawn sys/mounts/pki"], false],
  ["write pki/issue/leased common_name=mia", ["withdrawn pki/issue/leased"], false],
  ["write pki/issue/any common_name=mia", ["credential pki/issue/any"], true],
  ["write pki/roles/new ttl=1h", ["write pki/roles/new"], true],
])("counts the loss of `%s` as one of access if the backup may give more", async (line, expected, isReconciled) => {
  const old = await open();
  const { site, reconcile, tasks } = await restored(old, () => old.session(line));
  await reconcile();
  expect((await tasks()).filter((task) => !task.startsWith("no records"))).toEqual(expected);
  expect(await site.read("sys/storage/raft/hold")).toMatchObject({ access_reconciled: isReconciled });
});

it("lists the write of a secret before the disabling of an engine, and no engine that the backup lacks", async () => {
  const old = await open();
  const { reconcile, tasks } = await restored(old, async () => {
    for (const line of ["secrets enable totp", "kv put secret/a a=b", "secrets disable totp", "secrets disable pki"]) {
      await old.session(line);
      old.time.jumpWall(1000);
    }
  });
  await reconcile();
  expect((await tasks()).slice(0, -1)).toEqual(["access secret/data/a", "withdrawn sys/mounts/pki"]);
});

it("counts the change of a role as one of access if its engine has moved since the backup", async () => {
  const old = await open();
  const { reconcile, tasks } = await restored(old, async () => {
    await old.write("sys/remount", { from: "pki", to: "ca" });
    old.time.jumpWall(1000);
    await old.write("ca/roles/any", { allowed_domains: "example.com" });
  });
  await reconcile();
  expect(await tasks()).toContain("access ca/roles/any");
});

it("lists the settings of a new key after that key", async () => {
  const old = await open();
  const { reconcile, tasks } = await restored(old, async () => {
    await old.write("transit/keys/new", {});
    old.time.jumpWall(1000);
    await old.write("transit/keys/new/config", { deletion_allowed: true });
  });
  await reconcile();
  expect((await tasks()).filter((task) => task.startsWith("write "))).toEqual([
    "write transit/keys/new",
    "write transit/keys/new/config",
  ]);
});

it("gives no version of a key that was deleted and made anew a second meaning", async () => {
  const old = await open();
  const encrypt = async (at: Site) => (await at.write("transit/encrypt/k", { plaintext: "eA==" }))["key_version"];
  const { site, reconcile } = await restored(old, async () => {
    await old.session("delete transit/keys/k");
    old.time.jumpWall(1000);
    await old.write("transit/keys/k", {});
    expect(await encrypt(old)).toBe(1);
  });
  expect(await reconcile()).toContain("write version=1 to transit/keys/k/skip");
  await site.session("delete transit/keys/k");
  await site.write("transit/keys/k/skip", { version: 1 });
  await site.write("transit/keys/k", {});
  expect(await encrypt(site)).toBe(2);
});
