/** The `pki` commands against a development server. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { certificateText } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const home = mkdtempSync(join(tmpdir(), "strongroom-pki-"));
let server: DevServer;

function pki(command: string, { exit = 0, token = "root" } = {}): string {
  const env = { HOME: home, VAULT_ADDR: server.address, VAULT_TOKEN: token };
  const { status, stdout, stderr } = spawnSync(process.execPath, [STRONGROOM, "pki", ...command.split(" ")], {
    env,
    cwd: home,
    encoding: "utf8",
  });
  expect(status, stdout + stderr).toBe(exit);
  return stdout;
}

beforeAll(async () => {
  server = await DevServer.start(home);
  for (const mount of ["top", "other", "sub"]) await server.ask("POST", `sys/mounts/${mount}`, { type: "pki" });
  for (const mount of ["top", "other"])
    await server.ask("POST", `${mount}/root/generate/internal`, {
      common_name: "Root",
      key_type: "ec",
      issuer_name: "root",
    });
  await server.ask("POST", "other/roles/web", { allowed_domains: "*.test", allow_glob_domains: true, key_type: "ec" });
  await server.ask("POST", "other/issue/web", { common_name: "a.test", ttl: "1h" });
}, 180_000);

afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true, force: true });
});

describe("the pki commands", () => {
  it("reissue an intermediate with its names and constraints, and find its parent", () => {
    const names = "common_name=ca.test ou=a,b ip_sans=::1 key_type=ec key_bits=384 ttl=10h ext_key_usage=ServerAuth";
    const constraints = "max_path_length=0 permitted_dns_domains=test excluded_ip_ranges=10.0.0.0/9,2001:db8::/32";
    const first = pki(`issue -field=certificate -issuer_name=first top/issuer/root sub ${names} ${constraints}`);
    const second = pki(
      "reissue -field=certificate -type=existing -issuer_name=second top/issuer/root sub/issuer/first sub/",
    );
    const contents = (pem: string) => /Subject: .*Signature Algorithm/.exec(certificateText(pem))?.[0];
    expect(contents(second)).toContain("IP:10.0.0.0/255.128.0.0");
    expect(contents(second)).toBe(contents(first));
    expect(JSON.parse(pki("list-intermediates -format=json -use_names -path_match top/issuer/root"))).toMatchObject({
      "sub/issuer/first": true,
      "sub/issuer/second": true,
      "other/issuer/root": false,
    });
  });

  it("tell two roots with the same name apart", () => {
    const relation = JSON.parse(pki("verify-sign -format=json top/issuer/root other/issuer/root")) as object;
    expect(Object.entries(relation).filter(([, matches]) => matches)).toEqual([["subject_match", true]]);
  });

  it("check the health of a mount, with the worst finding as exit code", () => {
    const report = JSON.parse(pki("health-check -format=json other", { exit: 4 })) as Record<
      string,
      [{ status: string }]
    >;
    expect(Object.fromEntries(Object.entries(report).map(([name, [{ status }]]) => [name, status]))).toEqual({
      ca_validity_period: "critical",
      crl_validity_period: "ok",
      root_issued_leaves: "warning",
      role_allows_localhost: "warning",
      role_allows_glob_wildcards: "warning",
      enable_auto_tidy: "informational",
      tidy_last_run: "critical",
    });
    writeFileSync(join(home, "checks.json"), '{"ca_validity_period":{"enabled":true,"root_expiry_critical":"1d"}}');
    expect(pki("health-check -default-disabled -health-config=checks.json -return-indicator=critical other")).toContain(
      "warning",
    );
    pki("health-check other", { exit: 6, token: "unknown" });
    pki("health-check missing", { exit: 1 });
  });
});
