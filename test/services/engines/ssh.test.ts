/** The ssh engine with a real sshd and OpenSSH's tools, and `strongroom ssh`. */

import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { CHILD_ENVIRONMENT, freePort } from "@strongroom/network/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { DevServer } from "../dev-process.ts";
import { argumentsOf, exampleOf } from "../docs/guide.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const START_MS = 300_000;
const USER = userInfo().username;
const isRoot = userInfo().uid === 0;

let home: string;
let server: DevServer;
let sshd: ChildProcess;
let sshdOutput = "";
let port: number;

const service = (name: string) => fileURLToPath(new URL(`../../programs/${name}`, import.meta.url));
const post = <T = Record<string, string>>(path: string, body: Readonly<Record<string, unknown>>) =>
  server.ask<T>("POST", path, body);
const keygen = (...args: readonly string[]) => execFileSync("ssh-keygen", args, { cwd: home, encoding: "utf8" });

beforeAll(async () => {
  execFileSync(service("install.sh"), ["ssh-keygen", "openssh-client"], { stdio: "ignore" });
  home = mkdtempSync(join(tmpdir(), "strongroom-ssh-"));
  server = await DevServer.start(home);
  mkdirSync(join(home, ".ssh"), { mode: 0o700 });
  keygen("-q", "-t", "ed25519", "-N", "", "-f", join(home, ".ssh", "id_ed25519"));
  keygen("-q", "-t", "ed25519", "-N", "", "-f", "host");
  for (const mount of ["ssh", "ssh-hosts"]) {
    await post(`sys/mounts/${mount}`, { type: "ssh" });
    await post(`${mount}/config/ca`, { key_type: mount === "ssh" ? "ed25519" : "ec" });
  }
  await post("ssh/roles/admin", {
    key_type: "ca",
    allow_user_certificates: true,
    allowed_users: `${USER},nobody-else`,
    default_extensions: { "permit-pty": "" },
    ttl: "10m",
  });
  await post("ssh/roles/otp", { key_type: "otp", default_user: USER, cidr_list: "127.0.0.0/8" });
  await post("ssh-hosts/roles/host", { key_type: "ca", allow_host_certificates: true, allowed_domains: "*" });
  const { signed_key: certificate = "" } = await post("ssh-hosts/sign/host", {
    cert_type: "host",
    public_key: readFileSync(join(home, "host.pub"), "utf8"),
    valid_principals: "127.0.0.1,localhost",
  });
  writeFileSync(join(home, "host-cert.pub"), certificate);
  writeFileSync(join(home, "ca.pub"), await (await fetch(`${server.address}/v1/ssh/public_key`)).text());
  if (isRoot) {
    const verify = join(home, "verify");
    const program = `const otp = require("node:fs").readFileSync(0, "utf8").replace(/\\0$/, "");
      fetch("${server.address}/v1/ssh/verify", { method: "POST", body: JSON.stringify({ otp }) })
        .then((response) => response.json())
        .then(({ data }) => process.exit(data?.username === process.env.PAM_USER && data.ip === "127.0.0.1" ? 0 : 1));`;
    writeFileSync(verify, `#!${process.execPath}\n${program}\n`);
    chmodSync(verify, 0o755);
  }
  port = await freePort();
  sshd = spawn(service("sshd.sh"), [home, String(port)]);
  sshd.stderr?.on("data", (chunk: Buffer) => (sshdOutput += chunk.toString()));
  await vi.waitUntil(() => sshdOutput.includes(`Server listening on 127.0.0.1 port ${port}`), { timeout: START_MS });
}, START_MS);

beforeEach(() => {
  sshdOutput = "";
});

afterAll(async () => {
  const ended = once(sshd, "exit");
  sshd.kill();
  await ended;
  await server.close();
  if (isRoot) rmSync("/etc/pam.d/strongroom-test-sshd", { force: true });
  rmSync(home, { recursive: true, force: true });
});

function strongroom(...args: readonly string[]) {
  const env = { ...CHILD_ENVIRONMENT, HOME: home, VAULT_ADDR: server.address, VAULT_TOKEN: "root" };
  const { status, stdout, stderr } = spawnSync(process.execPath, ["--conditions=source", STRONGROOM, ...args], {
    env,
    encoding: "utf8",
  });
  return { code: status, out: stdout, err: stderr };
}

const trustingHosts = ["ssh", "-host-key-mount-point=ssh-hosts"];

describe("strongroom ssh", () => {
  it("logs in with a certificate, to a host with a certificate", () => {
    const line = exampleOf("engines/ssh.md", {
      " ssh ": ` ${trustingHosts.join(" ")} `,
      "alice@web.example.com": `${USER}@127.0.0.1 -p ${port}`,
    });
    const done = strongroom(...argumentsOf(line), "id -un; exit 5");
    expect([done.code, done.out], done.err + sshdOutput).toEqual([5, `${USER}\n`]);
  });

  it("is refused as another user, and by a host that another CA signed", () => {
    const other = strongroom(
      ...trustingHosts,
      "-mode=ca",
      "-role=admin",
      "-valid-principals=nobody-else",
      `${USER}@127.0.0.1`,
      "-p",
      `${port}`,
      "-o",
      "BatchMode=yes",
      "id",
    );
    expect([other.code, other.out]).toEqual([255, ""]);
    const unknown = strongroom(
      "ssh",
      "-host-key-mount-point=ssh",
      "-mode=ca",
      "-role=admin",
      `${USER}@127.0.0.1`,
      "-p",
      `${port}`,
      "id",
    );
    expect([unknown.code, unknown.err]).toEqual([255, expect.stringContaining("Host key verification failed")]);
  });

  it.runIf(isRoot)("logs in with a one-time password", () => {
    const login = () =>
      strongroom(...trustingHosts, "-mode=otp", "-role=otp", `${USER}@127.0.0.1`, "-p", `${port}`, "id -un");
    const done = login();
    expect([done.code, done.out], done.err + sshdOutput).toEqual([0, `${USER}\n`]);
  });

  it("prints credentials with -no-exec", async () => {
    const { out } = strongroom("ssh", "-no-exec", "-field=key", "-mode=otp", "-role=otp", `${USER}@127.0.0.1`);
    expect(await post("ssh/verify", { otp: out })).toMatchObject({ username: USER, ip: "127.0.0.1" });
  });
});

describe("a second issuer", () => {
  it("is accepted by sshd beside the first, and signs until it is deleted", async () => {
    const logIn = (role: string) =>
      strongroom(
        ...trustingHosts,
        "-mode=ca",
        `-role=${role}`,
        `${USER}@127.0.0.1`,
        "-p",
        `${port}`,
        "-o",
        "BatchMode=yes",
        "true",
      );
    const { issuer_id: id, public_key: key = "" } = await post("ssh/issuers/import", { key_type: "ed25519" });
    await post(`ssh/issuer/${id}`, { issuer_name: "next" });
    await post("ssh/roles/next", {
      key_type: "ca",
      allow_user_certificates: true,
      allowed_users: USER,
      issuer_ref: "next",
    });
    expect(logIn("next").code).toBe(255);
    writeFileSync(join(home, "ca.pub"), key, { flag: "a" });
    expect([logIn("next").code, logIn("admin").code]).toEqual([0, 0]);
    await server.ask("DELETE", "ssh/issuer/next");
    expect(logIn("next").err).toContain("unable to find issuer");
  });
});

describe("lookup", () => {
  it("can have its response wrapped", async () => {
    const headers = { "X-Vault-Token": "root", "X-Vault-Wrap-TTL": "1h" };
    const response = await fetch(`${server.address}/v1/ssh/lookup`, {
      method: "POST",
      headers,
      body: '{"ip":"127.0.0.1"}',
    });
    expect(response.status).toBe(200);
    const { token } = ((await response.json()) as { wrap_info: { token: string } }).wrap_info;
    expect(await post("sys/wrapping/unwrap", { token })).toEqual({ roles: ["otp"] });
  });
});

describe("config/ca", () => {
  it.each([["ed25519"], ["ecdsa", "-b", "521"], ["rsa", "-b", "2048"], ["rsa", "-m", "PEM"]])(
    "imports the keys of ssh-keygen: %s %s %s",
    async (type, ...options) => {
      const path = join(home, `${type}${options.join("")}`);
      keygen("-q", "-N", "", "-t", type, ...options, "-f", path);
      const pair = { private_key: readFileSync(path, "utf8"), public_key: readFileSync(`${path}.pub`, "utf8") };
      await server.ask("DELETE", "ssh-hosts/config/ca");
      await post("ssh-hosts/config/ca", pair);
      const { signed_key: certificate = "" } = await post("ssh-hosts/issue/host", {
        cert_type: "host",
        valid_principals: "localhost",
        key_type: "ed25519",
      });
      writeFileSync(join(home, "signed.pub"), certificate);
      const fingerprint = keygen("-l", "-f", `${path}.pub`).split(" ")[1];
      expect(keygen("-L", "-f", "signed.pub")).toContain(`${fingerprint} (using`);
    },
  );

  it("refuses a key with a passphrase", async () => {
    keygen("-q", "-N", "passphrase", "-t", "ed25519", "-f", "locked");
    const pair = {
      private_key: readFileSync(join(home, "locked"), "utf8"),
      public_key: readFileSync(join(home, "locked.pub"), "utf8"),
    };
    await server.ask("DELETE", "ssh-hosts/config/ca");
    await expect(post("ssh-hosts/config/ca", pair)).rejects.toThrow("private_key is encrypted");
  });
});
