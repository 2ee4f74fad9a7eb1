import { generateKeyPairSync } from "node:crypto";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { beforeEach, describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { sshFactory } from "./backend.ts";
import { publicKeyOf, publicKeyText } from "./public-key.ts";
import { readCertificate } from "./testing/read-certificate.ts";

const KEY = publicKeyText(publicKeyOf(generateKeyPairSync("ed25519").privateKey));
const ROLE = { key_type: "ca", allow_user_certificates: true, allowed_users: "*", default_user: "u" };
const HOSTS = { allow_host_certificates: true, allowed_domains: "*" };
const HOST = { cert_type: "host", valid_principals: "web" };
const MOUNT_HOURS = 768;

let mount: EffectMount;
beforeEach(async () => {
  mount = new EffectMount(sshFactory);
  mount.config = { defaultLeaseTtlSeconds: MOUNT_HOURS * 3600, maxLeaseTtlSeconds: MOUNT_HOURS * 3600 };
  await mount.ask("POST config/ca", { key_type: "ed25519" });
});

const write = async (fields: object = {}) =>
  expect((await mount.ask("POST roles/r", { ...ROLE, ...fields })).error).toBe(undefined);
const sign = async (fields: object = {}) =>
  readCertificate(
    ((await mount.data("POST sign/r", { public_key: KEY, ...fields })) as { signed_key: string }).signed_key,
  );
const hours = async (fields: object = {}) => ((await sign(fields)).seconds[1] - mount.nowMs / 1000) / 3600;

describe("the lifetime of a certificate", () => {
  it("is 8 hours for a user by default, and the mount's for a host", async () => {
    await write(HOSTS);
    expect([await hours(), await hours(HOST), await hours({ ttl: "24h" })]).toEqual([8, MOUNT_HOURS, 24]);
    expect(await mount.data("GET roles/r")).toMatchObject({ ttl: 0, use_mount_ttl: false });
    mount.config = { ...mount.config, defaultLeaseTtlSeconds: 3600 };
    expect(await hours()).toBe(1);
  });

  it.each([
    [{ ttl: "", max_ttl: "" }, 8],
    [{ ttl: "0", max_ttl: "2h" }, 2],
    [{ ttl: "72h" }, 72],
    [{ use_mount_ttl: true }, MOUNT_HOURS],
  ])("of a role with %j is %i hours", async (fields, expected) => {
    await write(fields);
    expect(await hours()).toBe(expected);
  });

  it("stays the mount's for a role of 0.7.0, which shows that and keeps it until it is narrowed", async () => {
    await write();
    const row = fromUtf8(present(mount.storage.get("roles/r"), "the role exists"));
    mount.storage.put("roles/r", utf8(row.replace(',"use_mount_ttl":false', "")));
    expect(await mount.data("GET roles/r")).toMatchObject({ use_mount_ttl: true });
    await write({ ttl: "0", allowed_users: "u" });
    expect(await hours()).toBe(MOUNT_HOURS);
    await mount.ask("PATCH roles/r", { ttl: "4h" });
    expect(await hours()).toBe(4);
    await write();
    expect(await hours()).toBe(8);
  });
});

describe("the row of a user certificate", () => {
  it("is deleted when the certificate has expired, and a host's has none", async () => {
    const rows = () => [...mount.storage.rows.keys()].filter((path) => path.startsWith("issued/"));
    await write(HOSTS);
    await sign(HOST);
    const { serial } = await sign();
    mount.nowMs += 8 * 3_600_000 - 1;
    await mount.tick();
    expect(rows()).toEqual([`issued/${serial}`]);
    mount.nowMs += 1;
    await mount.tick();
    expect(rows()).toEqual([]);
  });
});

describe("the critical options of a role", () => {
  const forced = { "force-command": "backup" };
  const source = { "source-address": "10.0.0.0/8" };
  const shell = { critical_options: { "force-command": "sh" } };

  it("stay when a request adds or repeats one", async () => {
    await write({ default_critical_options: forced });
    for (const critical_options of [source, { ...source, ...forced }])
      expect((await sign({ critical_options })).criticalOptions).toEqual({ ...forced, ...source });
  });

  it("are replaced only if allowed_critical_options names them", async () => {
    await write({ default_critical_options: { ...forced, ...source } });
    expect((await mount.ask("POST sign/r", { public_key: KEY, ...shell })).error).toContain("allowed_critical_options");
    await mount.ask("PATCH roles/r", { allowed_critical_options: "force-command" });
    expect((await sign(shell)).criticalOptions).toEqual({ "force-command": "sh", ...source });
  });
});

describe("a patch of a role", () => {
  it.each([
    { ...ROLE, ttl: "1h", default_extensions: { "permit-pty": "" }, allowed_user_key_lengths: { rsa: [4096] } },
    { key_type: "otp", default_user: "u", allowed_users: "*", cidr_list: "10.0.0.0/8", port: 2222 },
  ])("changes only the fields that it gives: %j", async (role) => {
    expect((await mount.ask("PATCH roles/r", {})).error).toBe("unknown role: r");
    await mount.ask("POST roles/r", role);
    const before = (await mount.data("GET roles/r")) as object;
    await mount.ask("PATCH roles/r", { default_user: "v", allowed_users: null });
    expect(await mount.data("GET roles/r")).toEqual({ ...before, default_user: "v", allowed_users: "" });
  });
});
