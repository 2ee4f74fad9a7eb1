import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { GoogleServer } from "@strongroom/cloud/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { Site } from "./site.ts";

describe("kv link", () => {
  async function open() {
    const site = await Site.open();
    const vault = new GoogleServer();
    await vault.listen();
    onTestFinished(() => vault.close());
    vault.put("p-db", "from the cloud");
    await site.policy("link", { "secret/data/app/db": "create read update" });
    const { endpoint, credentials = "" } = vault.fields();
    const settings = `-direction=mirror -service=gcp -project=shop -endpoint=${endpoint} -prefix=p- -folder=app -policies=link`;
    const created = await site.run({
      line: `kv link create ${settings} -credentials-file=- secret/cloud`,
      input: credentials,
    });
    expect([created.code, created.out.includes("PRIVATE KEY")]).toEqual([0, false]);
    /** Runs the node's jobs until the command has ended. */
    const sync = async () => {
      let hasEnded = false;
      const ended = site.run("kv link sync secret/cloud").finally(() => (hasEnded = true));
      const step = async () => {
        site.time.advance(1000);
        await site.node.core.background.run("scheduler");
        return hasEnded;
      };
      await expect.poll(step).toBe(true);
      return ended;
    };
    return { site, vault, sync };
  }

  it("waits for a sync, and fails if the vault refuses it", async () => {
    const { site, vault, sync } = await open();
    expect(await sync()).toEqual({ code: 0, out: expect.stringMatching(/^state +synced$/m), err: "" });
    expect(await site.get("app/db")).toEqual({ value: "from the cloud" });
    vault.fault = () => ({ status: 403, json: {} });
    expect(await sync()).toEqual({ code: 2, out: expect.stringMatching(/^state +failing$/m), err: "" });
  });

  it("is changed, listed and deleted", async () => {
    const { site } = await open();
    await site.run("kv link create -interval=5m -mount=secret cloud");
    const shown = await site.session(
      "kv link status -field=interval secret/cloud",
      "kv link status -field=prefix secret/cloud",
      "kv link sync -wait=0s secret/cloud",
      "kv link list secret",
      "kv link status secret/a/b",
      "kv link delete secret/cloud",
      "kv link status secret/cloud",
      "kv link list secret",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ kv link status -field=interval secret/cloud
      5m0s
      $ kv link status -field=prefix secret/cloud
      p-
      $ kv link sync -wait=0s secret/cloud
      Success! Requested a sync of: secret/links/cloud
      $ kv link list secret
      Keys
      cloud
      $ kv link status secret/a/b
      ! Name the link after its mount, such as secret/from-aws.
      exit 1
      $ kv link delete secret/cloud
      ! The trash keeps it until 2030-01-08 00:00 UTC.
      ! To undo it: strongroom trash restore secret/links/cloud -id=<id>
      Success! Data deleted (if it existed) at: secret/links/cloud
      $ kv link status secret/cloud
      ! No value found at secret/links/cloud
      exit 2
      $ kv link list secret
      ! No value found at secret/links
      exit 2"
    `);
  });
});

describe("ssh -no-exec", () => {
  /** Without its program, the command takes the user and the host from its argument. */
  const SSH = "ssh -no-exec -ssh-executable=~/missing";

  async function open() {
    const site = await Site.open();
    await site.write("sys/mounts/ssh", { type: "ssh" });
    const { public_key: key = "" } = await site.write("ssh/config/ca", { key_type: "ssh-ed25519" });
    const role = { key_type: "ca", allow_user_certificates: true, allowed_users: "alice,bob" };
    await site.write("ssh/roles/wide", { ...role, allowed_extensions: "*" });
    await site.write("ssh/roles/narrow", { ...role, allowed_extensions: "permit-pty" });
    await site.write("ssh/roles/once", { key_type: "otp", default_user: "alice", cidr_list: "127.0.0.0/8" });
    return { site, key };
  }

  it("signs the user's key for the user of the connection, with the extensions that the role allows", async () => {
    const { site, key } = await open();
    mkdirSync(join(site.folder, ".ssh"));
    site.file(".ssh/id_ed25519.pub", "has no private key");
    site.file(".ssh/id_rsa.pub", String(key));
    site.file(".ssh/id_rsa", "");
    const signed = async (flags: string) => {
      const { out } = await site.run(`${SSH} -mode=ca -field=signed_key ${flags} alice@127.0.0.1 -p 1`);
      return Buffer.from(out.split(" ")[1] ?? "", "base64")
        .toString("latin1")
        .match(/alice|bob|permit-agent/g);
    };
    expect(await signed("-role=wide")).toEqual(["alice", "permit-agent"]);
    expect(await signed("-role=narrow -valid-principals=bob -private-key-path=~/.ssh/id_rsa")).toEqual(["bob"]);
  });

  it("prints a password that the host can verify, and needs a mode, a role and a key", async () => {
    const { site } = await open();
    const { out: otp } = await site.run(`${SSH} -mode=otp -role=once -field=key alice@127.0.0.1`);
    expect(await site.write("ssh/verify", { otp })).toMatchObject({ ip: "127.0.0.1", username: "alice" });
    const flags = ["-mode=ca", "-role=wide", "-mode=ca -role=wide"];
    expect(await site.session(...flags.map((each) => `${SSH} ${each} alice@127.0.0.1`))).toMatchInlineSnapshot(`
      "$ ssh -no-exec -ssh-executable=~/missing -mode=ca alice@127.0.0.1
      ! Give the role with -role.
      exit 1
      $ ssh -no-exec -ssh-executable=~/missing -role=wide alice@127.0.0.1
      ! Give -mode=ca or -mode=otp.
      exit 1
      $ ssh -no-exec -ssh-executable=~/missing -mode=ca -role=wide alice@127.0.0.1
      ! There is no key in ~/.ssh. Make one with ssh-keygen, or name it with -private-key-path.
      exit 1"
    `);
  });
});

describe("lease revoke", () => {
  it("removes by force the leases whose credentials cannot be revoked", async () => {
    const site = await Site.open();
    await site.write("sys/mounts/leased", { type: "lease-test" });
    await site.write("leased/roles/app", { ttl: "1h" });
    const { lease_id: id } = await site.json<{ lease_id: string }>("read -format=json leased/creds/app");
    site.outside.failing = true;
    expect(
      await site.session("lease revoke -force leased/", "lease revoke -force -prefix leased/"),
    ).toMatchInlineSnapshot(`
      "$ lease revoke -force leased/
      ! -force requires -prefix.
      exit 1
      $ lease revoke -force -prefix leased/
      Success! Revoked leases under leased/"
    `);
    expect([site.outside.live.size, (await site.run(`lease lookup ${id}`)).code]).toEqual([1, 2]);
  });
});
