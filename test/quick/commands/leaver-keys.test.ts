/** Keys that a leaver has seen. No mark follows them, so each is listed for review. */
import type { FoundRequest, SearchQuery } from "@strongroom/audit";
import { expect, it, vi } from "vitest";
import { Site } from "./site.ts";

async function open() {
  const site = await Site.open();
  await site.policy("staff", { "*": "create read update" });
  const { token } = await site.person("lea", ["staff"]);
  const offboard = async () => {
    const { review } = await site.write<{ review: { kind: string; name: string }[] }>("sys/offboard/lea");
    return review.flatMap(({ kind, name }) => (kind === "key" ? name : []));
  };
  return { site, token, offboard };
}

it.each([
  ["export/signing-key/k", true],
  ["export/hmac-key/k/1", true],
  ["backup/k", true],
  ["byok-export/wrapper/k/1", true],
  ["export/public-key/k", false],
  ["keys/k", false],
])("lists the read of %s if it is private, also after its mount has moved", async (read, isPrivate) => {
  const { site, token, offboard } = await open();
  await site.write("sys/namespaces/team", {});
  await site.write("team/sys/mounts/old", { type: "transit" });
  await site.write("team/old/keys/k", { type: "ed25519", exportable: true, allow_plaintext_backup: true });
  if (read.startsWith("byok")) await site.write("team/old/keys/wrapper", { type: "rsa-2048" });
  const path = `team/old/${read}`;
  await site.read(path, { token });
  const expected = isPrivate ? [path] : [];
  expect(await offboard()).toEqual(expected);
  await site.write("team/sys/remount", { from: "old", to: "new" });
  expect(await offboard()).toEqual(expected);
});

it("lists the secret of an OIDC application once the leaver has read it", async () => {
  const { site, token, offboard } = await open();
  await site.write("identity/oidc/client/wiki", {}, { token });
  expect(JSON.stringify(await site.read("sys/offboard/lea"))).not.toContain("seen by the client");
  await site.read("identity/oidc/client/wiki", { token });
  expect(await offboard()).toEqual(["identity/oidc/client/wiki"]);
});

it.each([
  "root/generate/exported",
  "root/rotate/exported",
  "issuers/generate/root/exported",
  "intermediate/generate/exported",
  "issuers/generate/intermediate/exported",
  "keys/generate/exported",
  "root/generate/internal",
  "intermediate/generate/internal",
  "keys/generate/internal",
])("lists the key of a CA from %s if it was returned", async (route) => {
  const { site, token, offboard } = await open();
  await site.write("sys/mounts/pki", { type: "pki" });
  const path = `pki/${route}`;
  const made = await site.write<object>(path, { common_name: "ca", key_type: "ec" }, { token });
  expect(await offboard()).toEqual("private_key" in made ? [path] : []);
});

it("lists no key of a request that was refused", async () => {
  const { site, token, offboard } = await open();
  await site.write("sys/mounts/pki", { type: "pki" });
  await expect(site.write("pki/keys/generate/exported", { key_type: "none" }, { token })).rejects.toThrow();
  expect(await offboard()).toEqual([]);
});

it("lists a TOTP key that the leaver has created, and none whose settings she has read", async () => {
  const { site, token, offboard } = await open();
  const key = { generate: true, issuer: "bank", account_name: "shop" };
  await site.write("sys/mounts/totp", { type: "totp" });
  await site.write("totp/keys/other", key);
  await site.read("totp/keys/other", { token });
  await site.write("totp/keys/bank", key, { token });
  expect(await offboard()).toEqual(["totp/keys/bank"]);
});

it.each([
  ["disabled", ["secrets disable -namespace=team a/old"]],
  ["moved and disabled", ["secrets move -namespace=team a/old new", "secrets disable -namespace=team new"]],
  ["replaced", ["secrets disable -namespace=team a/old", "secrets enable -namespace=team -path=a/old kv"]],
  ["deleted with its namespace", ["namespace delete team"]],
])("lists a key whose engine was %s", async (_title, lines) => {
  for (const type of ["pki", "transit"]) {
    const { site, token, offboard } = await open();
    await site.write("sys/namespaces/team", {});
    await site.write("team/sys/mounts/a/old", { type });
    const path = `team/a/old/${type === "pki" ? "root/generate/exported" : "export/signing-key/k"}`;
    if (type === "transit") await site.write("team/a/old/keys/k", { type: "ed25519", exportable: true });
    await (type === "pki"
      ? site.write(path, { common_name: "ca", key_type: "ec" }, { token })
      : site.read(path, { token }));
    for (const line of lines) expect(await site.run(line)).toMatchObject({ code: 0 });
    expect(await offboard()).toEqual([path]);
  }
});

it.each(["", "team/"])("lists no key for other objects in '%s' that are named like keys", async (namespace) => {
  const { site, token, offboard } = await open();
  await site.write("sys/namespaces/team", {});
  await site.write(`${namespace}sys/mounts/old`, { type: "kv" });
  const policy = 'path "a" { capabilities = ["read"] }';
  const secrets = ["old/backup/db", "old/keys/api", "old/root/generate/exported"];
  for (const path of [...secrets, "sys/policies/acl/keys/api", "sys/policies/acl/backup/db"]) {
    await site.write(namespace + path, { policy }, { token });
    await site.read(namespace + path, { token });
  }
  await site.write(`${namespace}identity/entity/name/backup`, {}, { token });
  await site.write(`${namespace}sys/remount`, { from: "old", to: "new" });
  expect(await offboard()).toEqual([]);
});

it("lists a key from a node that had not yet seen its engine", async () => {
  const { site, token, offboard } = await open();
  const outdated = site.node.store.localSnapshot();
  await site.write("sys/mounts/pki", { type: "pki" });
  vi.spyOn(site.node.store, "localSnapshot").mockReturnValueOnce(outdated);
  const path = "pki/root/generate/exported";
  await site.write(path, { common_name: "ca", key_type: "ec" }, { token });
  await site.session("secrets disable pki", "secrets enable -path=pki kv");
  expect(await offboard()).toEqual([path]);
  const lines = [...site.node.auditDisk.files.values()].join("").split("\n");
  const records = lines.filter((line) => line.includes(`"path":"${path}"`)).map((line) => JSON.parse(line));
  expect(records.map(({ request, status }) => [request.mount_type, status])).toEqual([
    [undefined, undefined],
    [undefined, "conflict"],
    ["pki", undefined],
    ["pki", "ok"],
  ]);
});

it.each([
  ["a member of release 0.5.0 names no mounts", undefined],
  ["a node that was behind has recorded no mount", ""],
  ["a node that was behind has recorded the former mount", "kv_0badc0de"],
])("lists the key of a disabled engine if %s", async (_title, mount) => {
  const { site, token, offboard } = await open();
  await site.write("sys/mounts/a/old", { type: "transit" });
  await site.write("a/old/keys/k", { exportable: true });
  const path = "a/old/export/encryption-key/k";
  await site.read(path, { token });
  await site.write("secret/data/keys/api", { data: { a: 1 } }, { token });
  await site.session("secrets disable a/old");
  if (mount !== undefined) await site.write("sys/mounts/a/old", { type: "kv" });
  const members = (await site.node.dependencies.auditMembers()).map((member) => ({
    ...member,
    search: async (query: SearchQuery) => {
      const page = await member.search(query);
      const isChanged = (found: FoundRequest) => found.path === path || mount === undefined;
      return {
        ...page,
        requests: page.requests.map((found) => Object.assign(found, isChanged(found) ? { mount } : {})),
      };
    },
  }));
  vi.spyOn(site.node.dependencies, "auditMembers").mockResolvedValue(members);
  expect(await offboard()).toEqual([path]);
});

it("lists the second factor that the leaver has generated for another person", async () => {
  const { site, token, offboard } = await open();
  const { id: entity_id } = await site.person("ann");
  const { method_id } = await site.write<{ method_id: string }>("identity/mfa/method/totp", { issuer: "shop" });
  const path = "identity/mfa/method/totp/admin-generate";
  await site.write(path, { method_id, entity_id }, { token });
  expect(await offboard()).toEqual([path]);
});
