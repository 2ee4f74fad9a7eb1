/** The gaps of a complete move after a rehearsal. The plan foresees each, and its remedy works as it is printed. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { OldVault } from "./old-vault.ts";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
let gaps: Body;
const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const device = (description: string) => ({ type: "file", description, options: { file_path: "discard" } });

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  await from.fill({
    "sys/audit/file": device("old"),
    "sys/mounts/kv": { type: "kv" },
    "sys/mounts/upgraded": { type: "kv" },
    "sys/mounts/transit": { type: "transit" },
    "transit/keys/key": { exportable: true, allow_plaintext_backup: true },
    "kv/app": { key: "there" },
    "sys/policies/acl/edited": { policy: rule("a") },
    "sys/policies/acl/removed": { policy: rule("a") },
    "identity/entity/name/again": {},
    "identity/entity/name/leaver": {},
  });
  await to.write("sys/audit/file", device("own"));
  const { policy, archived_keys } = JSON.parse(atob(String((await from.read("transit/backup/key"))["backup"])));
  old.put({ "transit/policy/key": policy, "transit/archive/key": archived_keys, "kv/app": { key: "there" } });
  await old.storeMounts();
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("a complete move", () => {
  it("keeps this cluster's audit device, and only notes the source's", async () => {
    expect(await imported()).toMatchObject({ code: 0, noted: { "sys/audit/file": has("keeps its own") } });
    expect(await to.read("sys/audit")).toMatchObject({ "file/": { description: "own" } });
  });

  it("foresees each gap that needs no write, with its text", async () => {
    await from.remove("sys/mounts/upgraded", "identity/entity/name/again");
    await from.fill({
      "sys/mounts/upgraded": { type: "kv-v2" },
      "identity/entity/name/again": {},
      "sys/policies/acl/twin": { policy: rule("a") },
      "auth/token/roles/app": { allowed_policies: ["twin"] },
    });
    from.amend("read sys/mounts", (table) => ({ ...table, "a&b/": { type: "kv", accessor: "kv_1", config: {} } }));
    await old.storeMounts();
    await to.remove("sys/policies/acl/removed");
    await to.fill({
      "sys/policies/acl/edited": { policy: rule("b") },
      "sys/policies/acl/twin": { policy: rule("*") },
      "identity/entity/name/leaver": { disabled: true },
      "kv/app": { key: "here" },
      "transit/keys/key/rotate": {},
    });
    const planned = (await imported("-plan"))["gaps"] as Body;
    gaps = (await imported())["gaps"] as Body;
    expect(gaps).toEqual({ ...planned, "transit/keys/key": has("import again after") });
    expect(planned).toMatchObject({
      "a&b": has("Move it at the source"),
      upgraded: has("Import again with -delete"),
      "kv/different-secrets": has("Import again with -delete"),
      "auth/token/roles/app": has("twin is not the same here. Remove the cause"),
      "sys/policies/acl/twin/settings": has("strongroom delete"),
    });
  });

  it("has let the source win over the rehearsal's changes", async () => {
    for (const name of ["edited", "removed"])
      expect(await to.read(`sys/policies/acl/${name}`)).toMatchObject({ policy: rule("a") });
  });

  it("has no gap after the remedies, and revives no access that was ended here", async () => {
    for (const [, line = ""] of Object.values(gaps)
      .join("\n")
      .matchAll(/strongroom ([\w/= ]+)/g))
      expect(await to.run(line.trim().split(" ")), line).toMatchObject({ code: 0 });
    from.answers.delete("read sys/mounts");
    await old.storeMounts();
    const { id } = await to.read("identity/entity/name/leaver");
    await to.run(["bridge", "dismiss", `identity/entity/id/${String(id)}/settings`]);
    expect((await imported("-delete"))["gaps"]).toEqual({});
    expect(await to.read("kv/app")).toEqual({ key: "there" });
    expect(await to.read("identity/entity/name/leaver")).toMatchObject({ disabled: true });
    expect((await to.read("identity/entity/name/again"))["id"]).toBe(
      (await from.read("identity/entity/name/again"))["id"],
    );
  });
});
