/** The agent's templates against a real server: beside the agents of OpenBao and Vault, and with certificates across restarts. */

import { execFile } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { PEERS, peerCommand } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { SECRETS, TEMPLATES } from "./template-samples.ts";

const OURS = [process.execPath, STRONGROOM];
const POLICY = `
  path "secret/*" { capabilities = ["read", "list"] }
  path "old/*" { capabilities = ["read"] }
  path "pki/issue/web" { capabilities = ["update"] }
  path "transit/hmac/app" { capabilities = ["update"] }
  path "transit/random/12" { capabilities = ["update"] }
  path "auth/token/create" { capabilities = ["update"] }`;

const home = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
let server: DevServer;

beforeAll(async () => {
  server = await DevServer.start(home);
  for (const [path, data] of Object.entries(SECRETS)) {
    const request = { method: "POST", headers: { "X-Vault-Token": "root" }, body: `{"data":${data}}` };
    expect((await fetch(`${server.address}/v1/secret/data/${path}`, request)).status).toBe(200);
  }
  for (const [path, body] of [
    ["secret/data/versioned", { data: { v: "first" } }],
    ["secret/data/versioned", { data: { v: "second" } }],
    ["sys/mounts/old", { type: "kv" }],
    ["old/app", { password: "plain" }],
    ["sys/mounts/transit", { type: "transit" }],
    ["transit/keys/app", {}],
    ["sys/mounts/pki", { type: "pki" }],
    ["pki/root/generate/internal", { common_name: "Root", key_type: "ec", ttl: "100h" }],
    ["pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" }],
    ["sys/policies/acl/templates", { policy: POLICY }],
    ["sys/auth/approle", { type: "approle" }],
    ["auth/approle/role/app", { token_policies: "templates", role_id: "app" }],
  ] as const) {
    await server.ask("POST", path, body);
  }
}, 180_000);

afterAll(async () => {
  await server?.close();
  rmSync(home, { recursive: true, force: true });
});

/** These samples print a missing key, which only the other agents allow by default. */
function settingOf(name: string): string {
  return ["defaults", "odd-keys"].includes(name) ? "error_on_missing_key = false" : "";
}

/** Logs in, renders each template to `out/NAME` in the folder, and exits. Returns the files in `out`. */
async function runAgent(
  [program = "", ...args]: readonly string[],
  folder: string,
  templates: Readonly<Record<string, string>>,
): Promise<Record<string, string>> {
  const cwd = join(home, folder);
  mkdirSync(join(cwd, "out"), { recursive: true });
  const { secret_id = "" } = await server.ask("POST", "auth/approle/role/app/secret-id", {});
  const config = `
    exit_after_auth = true
    vault { address = "${server.address}" }
    template_config { exit_on_retry_failure = true }
    auto_auth {
      method "approle" {
        config = { role_id_file_path = "role-id", secret_id_file_path = "secret-id" }
      }
    }
    ${Object.keys(templates)
      .map((name) => `template {\n source = "${name}.tpl"\n destination = "out/${name}"\n ${settingOf(name)}\n}`)
      .join("\n")}`;
  const inputs = { "agent.hcl": config, "role-id": "app", "secret-id": secret_id, "header.txt": " # generated\n" };
  for (const [name, text] of Object.entries(inputs)) writeFileSync(join(cwd, name), text);
  for (const [name, text] of Object.entries(templates)) writeFileSync(join(cwd, `${name}.tpl`), text);
  const env = { ...CHILD_ENVIRONMENT, HOME: cwd, TEAM: "beta" };
  await promisify(execFile)(program, [...args, "agent", "-config=agent.hcl"], { cwd, env, timeout: 90_000 });
  const names = readdirSync(join(cwd, "out"));
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(cwd, "out", name), "latin1")]));
}

describe("the agent's templates", { timeout: 240_000 }, () => {
  let ours: Record<string, string>;
  beforeAll(async () => {
    ours = await runAgent(OURS, "ours", TEMPLATES);
  }, 240_000);

  it.each(PEERS)("give the same bytes as those of the agent of %s", async (peer) => {
    const theirs = await runAgent(peerCommand(peer, { reaches: [server.port] }), peer, TEMPLATES);
    expect(Object.keys(theirs).sort()).toEqual([...Object.keys(TEMPLATES), "written"].sort());
    expect(ours).toEqual(theirs);
    expect(statSync(join(home, "ours/out/written")).mode & 0o777).toBe(0o640);
  });
});

describe("pkiCert", { timeout: 240_000 }, () => {
  const issue = (name: string, body: string): string =>
    `{{ with pkiCert "pki/issue/web" "common_name=${name}" "alt_names=www.example.com" "ip_sans=127.0.0.1" }}${body}{{ end }}`;
  const written = (part: string, name: string, flags = ""): string =>
    `{{ ${part} | writeToFile (printf "out/%s.${name}" (env "TEAM")) "" "" "0600" "${flags}" }}`;
  const templates = {
    "a.crt": issue("a.example.com", "{{ .Cert }}"),
    "a.key": issue("a.example.com", "{{ .Data.Key }}"),
    "a.ca": issue("a.example.com", "{{ range .CAChain }}{{ . }}{{ end }}"),
    b: issue(
      "b.example.com",
      `done${written(".Key", "key")}${written(".Cert", "crt")}${written(".CA", "crt", "append")}`,
    ),
    "c.yaml": issue("c.example.com", "cert: |\n{{ .Cert | indent 2 }}key: |\n{{ .Key | indent 2 }}"),
  };
  const matches = (files: Record<string, string>, name: string): boolean =>
    new X509Certificate(files[`${name}.crt`] ?? "").checkPrivateKey(createPrivateKey(files[`${name}.key`] ?? ""));
  const issued = async (): Promise<number> => (await server.ask<{ keys: string[] }>("LIST", "pki/certs")).keys.length;

  it("neither reissues nor touches valid files after a restart and a new login", async () => {
    const before = await issued();
    const first = await runAgent(OURS, "restart", templates);
    expect([matches(first, "a"), matches(first, "beta")]).toEqual([true, true]);
    const stamps = (): bigint[] =>
      Object.keys(first).map((name) => statSync(join(home, "restart/out", name), { bigint: true }).ctimeNs);
    const untouched = stamps();
    expect(await runAgent(OURS, "restart", templates)).toEqual(first);
    expect(stamps()).toEqual(untouched);
    expect(await issued()).toBe(before + 3);
  });

  it("issues a new pair if a key is missing or foreign, or the names have changed", async () => {
    const first = await runAgent(OURS, "damage", templates);
    writeFileSync(join(home, "damage/out/a.key"), first["beta.key"] ?? "");
    rmSync(join(home, "damage/out/beta.key"));
    const renamed = templates["c.yaml"].replace("www.", "new.");
    const second = await runAgent(OURS, "damage", { ...templates, "c.yaml": renamed });
    expect([matches(second, "a"), matches(second, "beta")]).toEqual([true, true]);
    for (const name of ["a.crt", "beta.crt", "c.yaml"]) expect(second[name]).not.toBe(first[name]);
  });
});
