import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { oldId } from "@strongroom/system/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer } from "./memory-server.ts";
import { OldVault, sha256 } from "./old-vault.ts";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
let file: string;
const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const printed = (...flags: string[]) =>
  to.run(["import", "-complete", `-report=${file}`, ...flags], { other: from, typed: old.share });
const listening = (server: MemoryServer, config: Body) =>
  server.answers.set("read sys/config/state/sanitized", () => ({
    kind: "data",
    status: 200,
    mountType: "",
    data: { listeners: [{ config }] } as never,
  }));

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  await from.fill({
    "sys/mounts/ssh": { type: "ssh" },
    "sys/mounts/pki": { type: "pki" },
    "sys/mounts/db": { type: "database" },
    "sys/mounts/totp": { type: "totp" },
    "sys/mounts/codes": { type: "totp" },
    "sys/auth/kubernetes": { type: "kubernetes" },
  });
  await old.storeMounts();
  old.putSecret("app", [{ data: { password: "the-value" } }]);
  old.put({ "ssh/salt": "pepper" });
});
beforeEach(() => {
  file = join(temporaryDirectory(), "report.txt");
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("a complete import", () => {
  it("changes nothing for a wrong or missing share, or for a cut or altered snapshot", async () => {
    const snapshot = await old.snapshot();
    const altered = snapshot.map((byte, index) => (index === snapshot.length - 6 ? byte ^ 1 : byte));
    const [state, requests] = [await to.read("sys/mounts"), to.seen.length];
    for (const [bytes, typed, reason] of [
      [snapshot, Buffer.alloc(32, 1).toString("base64"), "wrong"],
      [snapshot, "", "missing"],
      [snapshot.subarray(0, -100), old.share, "is cut short"],
      [altered, old.share, "was altered or damaged"],
    ] as const) {
      writeFileSync(file, bytes);
      const result = await to.run(["import", "-complete", `-snapshot=${file}`], { other: from, typed });
      expect(result).toMatchObject({ code: 1, err: has(reason) });
    }
    expect(to.seen.slice(requests).filter((request) => !/^(?:read|list) /.test(request))).toEqual([]);
    expect(await to.read("sys/mounts")).toEqual(state);
  });
});

describe("the report of a complete move", () => {
  it("begins with the verdict, and names what lies outside the source's storage", async () => {
    listening(from, { x_forwarded_for_authorized_addrs: "10.0.0.6, 10.0.0.5", x_forwarded_for_hop_skips: "0" });
    listening(to, {});
    const { code, out } = await printed();
    expect({ code, out }).toEqual({ code: 0, out: expect.stringMatching(/^No gap is left\./) });
    expect(out).toContain("No listener here has the source's x_forwarded_for_authorized_addrs=10.0.0.5,10.0.0.6\n");
    expect(out).toMatch(/reviewer needs get on serviceaccounts.*: auth\/kubernetes\/\n/);
    expect(readFileSync(file, "utf8")).toMatch(/secret\/ +secrets +0 +1 +0\n/);
    listening(to, { x_forwarded_for_authorized_addrs: ["10.0.0.5", "10.0.0.6"] });
    expect((await imported("-plan"))["outside_storage"]).not.toContainEqual(has("x_forwarded_for"));
  });

  it("goes into a new private folder by default", async () => {
    const { out } = await to.run(["import", "-complete", "-plan"], { other: from, typed: old.share });
    const [, path = ""] = /^The whole report: (.+)$/m.exec(out) ?? [];
    expect(readFileSync(path, "utf8")).toMatch(/^The plan finds no gap/);
    expect(statSync(dirname(path)).mode & 0o077).toBe(0);
    rmSync(dirname(path), { recursive: true });
  });

  it("is printed whole if its file cannot be written", async () => {
    const { code, out, err } = await to.run(["import", "-complete", `-report=${file}/below`], {
      other: from,
      typed: old.share,
    });
    expect({ code, out, err }).toEqual({ code: 0, out: has("Proven"), err: has("The report was not saved") });
  });

  it("names each kind of row that the import does not understand, with a count", async () => {
    const rows = ["secret/novel/a", "secret/novel/b", "core/novel"];
    old.put(Object.fromEntries(rows.map((path) => [path, "{}"])));
    const { left } = await imported("-plan");
    old.put(Object.fromEntries(rows.map((path) => [path, null])));
    expect(left).toContainEqual(
      expect.objectContaining({ mount: "secret/", what: "rows novel/", count: 2, gap: true }),
    );
    expect(left).toContainEqual(expect.objectContaining({ what: "rows core/novel", count: 1 }));
  });

  it("fits a screen, has every gap in its file, and exits with 0 once they are dismissed", async () => {
    const paths = Array.from({ length: 24 }, (_, index) => `${index % 2 ? "totp" : "codes"}/keys/key${index}`);
    for (const path of paths) await from.write(path, { generate: true, issuer: "a", account_name: "b", qr_size: 0 });
    const { code, out } = await printed();
    expect({ code, out }).toEqual({
      code: 2,
      out: expect.stringMatching(/^Not ready for the cut-over: 24 gaps/),
    });
    expect(out.split("\n").length).toBeLessThanOrEqual(24);
    const whole = readFileSync(file, "utf8");
    expect(paths.filter((path) => !whole.includes(`\n  ${path}: `))).toEqual([]);
    expect(whole).not.toMatch(/the-value|see -format=json/);
    await to.run(["bridge", "dismiss", ...Object.keys((await imported())["gaps"] as Body)]);
    expect(await imported()).toMatchObject({ code: 0, complete: true, gaps: {} });
    await from.remove(...paths);
  });

  it.each([
    ["mysql-database-plugin", "the-value", "connection_url"],
    ["postgresql-database-plugin", "postgresql://{{username}}:{{password}}@db/a?sslrootcert=/etc/ca.pem", "tls_ca"],
  ])(
    "foresees that a connection of %s is refused, and shows no password",
    async (plugin_name, connection_url, reason) => {
      const details = { connection_url, username: "sa" };
      const usable = { plugin_name: "postgresql-database-plugin", connection_url: "host=db user=sa" };
      await from.write("db/config/main", { ...usable, verify_connection: false });
      from.amend("read db/config/main", (data) => ({ ...data, plugin_name, connection_details: details }));
      old.put({ "db/config/main": { plugin_name, connection_details: { ...details, password: "the-value" } } });
      const [plan, result] = [await imported("-plan", "-only=db/"), await imported("-only=db/")];
      expect(plan["will_fail"]).toEqual({ "db/config/main": has(reason) });
      expect(result["failed"]).toEqual({
        "db/config/main": has(String((plan["will_fail"] as Body)["db/config/main"])),
      });
      expect(JSON.stringify([plan, result])).not.toContain("the-value");
      await from.remove("db/config/main");
      old.put({ "db/config/main": null });
    },
  );
});

describe("a change at the source during a complete move", () => {
  const otp = `ssh/otp/${sha256("pepperonce")}`;
  const account = (hours: number, password: string) => ({
    static_account: { password, next_vault_rotation: old.timeIn(hours) },
  });
  const holdLeases = (tokenHours: number): void => {
    old.putToken("holder", {}, tokenHours);
    const lease = (internal_data: Body) => ({ client_token: oldId("holder"), secret: { internal_data } });
    old.putLease("pki/issue/web/1", lease({ serial_number: "0a:0b" }));
    old.putLease("ssh/creds/otp/1", lease({ otp: "once" }));
    old.put({ [otp]: { username: "ann" }, "pki/revoked/0a-0b": null, "pki/revoked/0c-0d": null });
  };
  const endLeases = (): void => {
    old.removeToken("holder");
    old.put({ "sys/expire/id/pki/issue/web/1": null, "sys/expire/id/ssh/creds/otp/1": null });
    old.put({ [otp]: null, "pki/revoked/0a-0b": {}, "pki/crls/list": "new" });
  };
  const outdatedBy = async (change: () => void): Promise<unknown> => {
    old.afterSaving = change;
    return (await imported())["snapshot_outdated"];
  };

  it("is no gap if an expired token has ended its leases", async () => {
    holdLeases(-1);
    expect(await outdatedBy(endLeases)).toBeNull();
  });

  it("is no gap if the snapshot has caught Vault between the removal of a token's lease and of its row", async () => {
    old.putToken("ending", { num_uses: -1, ttl: 3600e9 }, null);
    expect(await outdatedBy(() => old.removeToken("ending"))).toBeNull();
    old.putToken("revoked");
    expect(await outdatedBy(() => old.putToken("revoked", { num_uses: -1 }))).toEqual(has("1 in auth/token/"));
    old.removeToken("revoked");
  });

  it("is a gap if a client has revoked the token, another certificate, or a lease in the background", async () => {
    holdLeases(1);
    expect(await outdatedBy(endLeases)).toMatch(/1 in pki\/.*1 in ssh\/|1 in ssh\/.*1 in pki\//);
    holdLeases(-1);
    expect(await outdatedBy(() => old.put({ "pki/revoked/0c-0d": {} }))).toEqual(has("1 in pki/"));
    holdLeases(1);
    expect(await outdatedBy(() => old.putLease("pki/issue/web/1", {}, -1))).toEqual(has("1 in sys/"));
  });

  it("is no gap if a static role was due, which the cut-over then rotates", async () => {
    const rotate = () => old.put({ "db/static-role/app": account(2, "second") });
    old.put({ "db/static-role/app": account(1, "first") });
    expect(await outdatedBy(rotate)).toEqual(has("1 in db/"));
    old.put({ "db/static-role/app": account(-1, "first") });
    expect(await outdatedBy(rotate)).toBeNull();
    expect(await to.read("sys/move")).toMatchObject({
      proof: { rotations: { "db/static-roles/app": expect.any(String) } },
    });
  });
});
