import type { BackendFactory } from "@strongroom/logical";
import { MemoryLogicalStorage, runDueJobs, testContext } from "@strongroom/logical/testing";
import { present } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { databaseFactory } from "../database/backend.ts";
import { STATIC_ROLES, type StaticRoleRow, staticRow } from "../database/static-role-row.ts";
import { kvFactory } from "../kv/backend.ts";
import { KvMount } from "../kv/testing/kv-mount.ts";
import { ACCOUNTS, requireAccount, rotated } from "../ldap/account-row.ts";
import { ldapFactory } from "../ldap/backend.ts";
import { STATIC_ROLES as LDAP_ROLES } from "../ldap/static/role-row.ts";
import { changeExposure, digestOf, isMarked } from "./exposures.ts";

const READ_MS = 100_000;

function mountOf(factory: BackendFactory, path: string) {
  const hooks = present(factory.create({ type: factory.type, options: new Map() }).exposures, "it has static roles");
  const storage = new MemoryLogicalStorage();
  const context = { ...testContext(), storage };
  const reads = [{ timeMs: READ_MS, version: 0, isWebhook: false }];
  return {
    storage,
    assess: () => hooks.assess(context, path, reads),
    markDue: () => hooks.markDue(context, path, reads),
  };
}

function databaseRole(settings: Partial<StaticRoleRow>) {
  const mount = mountOf(databaseFactory, "static-creds/app");
  STATIC_ROLES.write(mount.storage, "app", {
    username: "a",
    password: "p0",
    rotatedMs: 0,
    ...settings,
  } as StaticRoleRow);
  const rotate = (nowMs: number): void => {
    const done = { password: `p${nowMs}`, busyUntilMs: 0, nowMs };
    staticRow("app").confirm(mount.storage, STATIC_ROLES.require(mount.storage, "app"), done);
  };
  return { ...mount, rotate };
}

it.each(["its job", "a repeated offboarding"])(
  "a stored mark of a whole value gets the password in its URL by %s",
  async (how) => {
    const mount = new KvMount("1");
    await mount.ask("POST db", { url: "postgres://app:first@db" });
    const { storage } = mount;
    const backend = kvFactory.create({ type: "kv", options: new Map() });
    const reads = [{ timeMs: Number.MAX_SAFE_INTEGER, version: 0, isWebhook: false }];
    const mark = () => backend.exposures?.markDue({ ...testContext(), storage }, "db", reads);
    await mark();
    changeExposure(storage, "db", digestOf("first"), []);
    expect(isMarked(storage, "db", digestOf("first"))).toBe(false);
    await (how === "its job"
      ? runDueJobs(backend, storage, { nowMs: () => Number.MAX_SAFE_INTEGER } as Parameters<typeof runDueJobs>[2])
      : mark());
    expect(isMarked(storage, "db", digestOf("first"))).toBe(true);
  },
);

describe("a secret with more values than a comparison holds", () => {
  it.each([
    { read: [1], marked: [1] },
    { read: [1, 5], marked: [5] },
    { read: [1, 2, 3, 4, 5, 6], marked: [5, 6] },
  ])("marks the newest of the versions $read that were read", async ({ read, marked }) => {
    const mount = new KvMount("2");
    const versions = [1, 2, 3, 4, 5, 6];
    for (const version of versions) {
      const data = Object.fromEntries(Array.from({ length: 10_000 }, (_, n) => [`k${n}`, `${version}-${n}`]));
      await mount.ask("POST data/wide", { data });
    }
    const { storage } = mount;
    const { exposures } = kvFactory.create({ type: "kv", options: new Map([["version", "2"]]) });
    const reads = read.map((version) => ({ timeMs: Number.MAX_SAFE_INTEGER - version, version, isWebhook: false }));
    await exposures?.markDue({ ...testContext(), storage }, "data/wide", reads);
    for (const n of [0, 9_999])
      expect(versions.filter((version) => isMarked(storage, "wide", digestOf(`${version}-${n}`)))).toEqual(marked);
  });
});

describe("the password of a static role", () => {
  it("is known until the next rotation, even one that the log time puts before the read", async () => {
    const { assess, markDue, rotate } = databaseRole({});
    expect(await assess()).toMatchObject({ isCertain: true, isDue: false, rotatePath: "rotate-role/app" });
    await markDue();
    expect((await assess())?.isDue).toBe(true);
    rotate(READ_MS - 1);
    expect(await assess()).toBeUndefined();
  });

  it("may be known if it was rotated just after the read", async () => {
    expect((await databaseRole({ rotatedMs: READ_MS + 1 }).assess())?.isCertain).toBe(false);
    expect(await databaseRole({ rotatedMs: 2 * READ_MS }).assess()).toBeUndefined();
  });

  it("stays known for two rotations if the role has two users", async () => {
    const { assess, markDue, rotate } = databaseRole({ alternate: { username: "b", isActive: false } });
    await markDue();
    rotate(2 * READ_MS);
    expect(await assess()).toMatchObject({ keys: ["password of a"], isDue: true });
    rotate(3 * READ_MS);
    expect(await assess()).toBeUndefined();
  });

  it("of a directory is known until its account is rotated", async () => {
    const { storage, assess } = mountOf(ldapFactory, "static-cred/team/app");
    LDAP_ROLES.write(storage, "team/app", { accountId: "1" });
    ACCOUNTS.write(storage, "1", { username: "a", dn: "", owner: "", password: "p", lastPassword: "", rotatedMs: 1 });
    expect(await assess()).toMatchObject({ path: "static-cred/team/app", rotatePath: "rotate-role/team/app" });
    ACCOUNTS.write(storage, "1", rotated(requireAccount(storage, "1"), { password: "q", nowMs: 2 * READ_MS }));
    expect(await assess()).toBeUndefined();
  });
});
