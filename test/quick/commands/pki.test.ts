import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const DAY_MS = 86_400_000;
const ROOT = "root/issuer/default";

/** The commands compare certificates with the machine's time, so the node's begins `ageDays` before it. */
async function open(ageDays = 0, ttl = "87600h") {
  const site = await Site.open(Date.now() - ageDays * DAY_MS);
  for (const path of ["root", "pki"])
    await site.write(`sys/mounts/${path}`, { type: "pki", config: { max_lease_ttl: "87600h" } });
  await site.write("root/root/generate/internal", { common_name: "Root", issuer_name: "top", key_type: "ec", ttl });
  const certificate = async (path: string) => new X509Certificate(String((await site.read(path))["certificate"]));
  return { site, certificate };
}

describe("pki issue", () => {
  it("creates an intermediate with its chain, and reissues it like itself", async () => {
    const { site, certificate } = await open();
    const fields = "common_name=Shop organization=Example key_type=ec key_bits=384 ttl=100h max_path_length=1";
    const names =
      "alt_names=ca.example.com ip_sans=10.0.0.1 permitted_dns_domains=example.com excluded_dns_domains=a.example.com";
    const issued = await site.run(`pki issue -issuer_name=first -field=issuer_name ${ROOT} pki ${fields} ${names}`);
    expect(issued).toMatchObject({ code: 0, out: "first" });
    expect(await site.read("pki/issuer/first")).toMatchObject({ ca_chain: { length: 2 } });
    await site.run(`pki reissue -issuer_name=second ${ROOT} pki/issuer/first pki`);
    await site.run(`pki reissue -issuer_name=third -type=existing ${ROOT} pki/issuer/first pki ou=New`);
    const [first, second, third] = [
      await certificate("pki/issuer/first"),
      await certificate("pki/issuer/second"),
      await certificate("pki/issuer/third"),
    ];
    const likeness = (one: X509Certificate) => ({
      subject: one.subject,
      curve: one.publicKey.asymmetricKeyDetails,
      addresses: one.subjectAltName?.split(", ").filter((name) => name !== "DNS:Shop"),
      hours: Math.round((one.validToDate.getTime() - one.validFromDate.getTime()) / 3_600_000),
      excludes: one.raw.includes("\x0da.example.com"),
    });
    expect(likeness(first)).toMatchObject({ curve: { namedCurve: "secp384r1" }, hours: 100, excludes: true });
    expect(likeness(second)).toEqual(likeness(first));
    expect([second.publicKey.equals(first.publicKey), third.publicKey.equals(first.publicKey)]).toEqual([false, true]);
    expect(third.subject).toContain("OU=New");
  });

  it("names the key that a refused signature leaves, and refuses what is no issuer", async () => {
    const { site } = await open();
    const token = await site.token("tenant", { "pki/*": "create update read", [ROOT]: "read" });
    const shown = await site.session(
      { line: `pki issue ${ROOT} pki common_name=Shop key_type=ec`, token },
      `pki issue -type=exported ${ROOT} pki common_name=Shop`,
      "pki issue root/config/urls pki common_name=Shop",
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ pki issue root/issuer/default pki common_name=Shop key_type=ec
      ! The new key pki/key/<id> is unused and can be deleted.
      ! PUT root/issuer/default/sign-intermediate: 403 * 1 error occurred:
      ! 	* permission denied
      !
      ! See why with: strongroom policy explain 'root/issuer/default/sign-intermediate' update
      ! If the path is new, ask about create.
      exit 2
      $ pki issue -type=exported root/issuer/default pki common_name=Shop
      ! -type takes internal or existing.
      exit 1
      $ pki issue root/config/urls pki common_name=Shop
      ! root/config/urls is not an issuer. Give a path such as pki/issuer/default.
      exit 1"
    `);
  });
});

describe("pki verify-sign and list-intermediates", () => {
  it("tell a child from a grandchild, an expired child and a namesake of the parent", async () => {
    const { site } = await open(2);
    const issue = (parent: string, name: string, ttl: string) =>
      site.run(`pki issue -issuer_name=${name} ${parent} pki common_name=${name} key_type=ec ttl=${ttl}`);
    await issue(ROOT, "child", "200h");
    await issue("pki/issuer/child", "grandchild", "100h");
    await issue(ROOT, "expired", "1h");
    await site.write("root/root/generate/internal", { common_name: "Root", issuer_name: "namesake", key_type: "ec" });
    const matches = async (line: string) =>
      Object.entries(await site.json(`pki ${line.replace(" ", " -format=json ")}`))
        .flatMap(([name, holds]) => (holds ? name.replace(/_match$/, "") : []))
        .sort()
        .join(" ");
    const children = ["pki/issuer/child", "pki/issuer/grandchild", "pki/issuer/expired", "root/issuer/namesake"];
    expect(await Promise.all(children.map((child) => matches(`verify-sign root/issuer/top ${child}`)))).toEqual([
      "key_id path signature subject trust",
      "path trust",
      "key_id path signature subject",
      "subject",
    ]);
    const list = "list-intermediates -use_names";
    // The chain has brought a copy of the root into the other mount, without a name.
    expect((await matches(`${list} root/issuer/top`)).split(" ").filter((path) => !/\/[\w-]{36}$/.test(path))).toEqual([
      "pki/issuer/child",
      "root/issuer/top",
    ]);
    expect(await matches(`${list} -indirect_sign=false root/issuer/top ${children.join(" ")}`)).toBe(
      "pki/issuer/child pki/issuer/expired",
    );
    const loose = "-subject_match=false -key_id_match=false -direct_sign=false";
    expect(await matches(`${list} ${loose} root/issuer/top pki`)).toContain("pki/issuer/grandchild");
    expect(
      await site.session(`pki list-intermediates ${ROOT} pki/issuer/child`, `pki ${list} -direct_sign=no ${ROOT}`),
    ).toMatchInlineSnapshot(`
      "$ pki list-intermediates root/issuer/default pki/issuer/child
      intermediate | match?
      pki/issuer/child | true
      $ pki list-intermediates -use_names -direct_sign=no root/issuer/default
      ! Write -direct_sign=true or -direct_sign=false.
      exit 1"
    `);
  });
});

describe("pki health-check", () => {
  /** Returns the exit code, and each finding that is not ok. */
  async function check(site: Site, words: string, token = site.node.rootToken) {
    const { code, out } = await site.run({ line: `pki health-check -format=json ${words}`, token });
    const findings = Object.entries(JSON.parse(out) as Record<string, Record<string, string>[]>).flatMap(
      ([name, all]) =>
        all.filter(({ status }) => status !== "ok").map(({ status, endpoint }) => `${name} ${status} ${endpoint}`),
    );
    return [code, ...findings.map((finding) => finding.replace(/issuer\/[\w-]+/, "issuer/ID")).sort()];
  }

  it("finds risky roles, leaves of a root and rare tidy runs", async () => {
    const { site } = await open();
    const roles = {
      glob: { allowed_domains: "*.example.com", allow_glob_domains: true, allow_localhost: false },
      narrow: {
        allowed_domains: "*.example.com",
        allow_glob_domains: true,
        allow_wildcard_certificates: false,
        allow_localhost: false,
      },
      local: { allowed_domains: "example.com", allow_glob_domains: true },
      named: { allowed_domains: "localhost,*.example.com" },
      any: { allow_any_name: true, key_type: "ec" },
    };
    expect(await site.session("pki health-check root")).toMatchInlineSnapshot(`
      "$ pki health-check root
      Check | Status | Endpoint | Message
      ca_validity_period | ok | root | No problem found.
      crl_validity_period | ok | root | No problem found.
      root_issued_leaves | ok | root | No problem found.
      role_allows_localhost | ok | root | No problem found.
      role_allows_glob_wildcards | ok | root | No problem found.
      enable_auto_tidy | informational | root/config/auto-tidy | Automatic tidy is off, so the CRL only grows.
      tidy_last_run | critical | root/tidy-status | Tidy has never run.
      exit 4"
    `);
    for (const [name, role] of Object.entries(roles)) await site.write(`root/roles/${name}`, role);
    for (const name of ["a", "b"]) await site.write("root/issue/any", { common_name: name, ttl: "1h" });
    await site.write("root/config/auto-tidy", { enabled: true, tidy_cert_store: true, interval_duration: "72h" });
    site.file("checks.json", JSON.stringify({ tidy_last_run: { enabled: false } }));
    expect(await check(site, "-health-config=~/checks.json root")).toEqual([
      3,
      "enable_auto_tidy warning root/config/auto-tidy",
      "role_allows_glob_wildcards warning root/roles/glob",
      "role_allows_localhost warning root/roles/local",
      "root_issued_leaves warning root/issuer/ID",
    ]);
    const exitAt = async (level: string) =>
      (await check(site, `-health-config=~/checks.json -return-indicator=${level} root`))[0];
    expect([await exitAt("warning"), await exitAt("critical")]).toEqual([3, 0]);
  });

  it("grades the expiry of a root, an intermediate and a CRL", async () => {
    const { site } = await open(2, "4800h");
    await site.run(`pki issue ${ROOT} pki common_name=Shop key_type=ec ttl=2400h`);
    const only = (checks: object) =>
      `-default-disabled -health-config=${site.file("checks.json", JSON.stringify(checks))}`;
    const validity = { ca_validity_period: { enabled: true } };
    expect(await check(site, `${only(validity)} root`)).toEqual([3, "ca_validity_period warning root/issuer/ID"]);
    expect(await check(site, `${only(validity)} pki`)).toEqual([
      3,
      "ca_validity_period informational pki/issuer/ID",
      "ca_validity_period warning pki/issuer/ID",
    ]);
    // Two of the CRL's three days have passed.
    const crl = (percent: number) => only({ crl_validity_period: { enabled: true, crl_expiry_pct_critical: percent } });
    expect(await check(site, `${crl(60)} root`)).toEqual([4, "crl_validity_period critical root/issuer/ID/crl"]);
    expect(await check(site, `${crl(70)} pki`)).toEqual([0]);
  });

  it("tells a missing permission and a failure from a finding", async () => {
    const { site } = await open();
    const token = await site.token("narrow", { "root/tidy-status": "read" });
    site.file("checks.json", JSON.stringify({ enable_auto_tidy: { enabled: true }, tidy_last_run: { enabled: true } }));
    expect(await check(site, "-default-disabled -health-config=~/checks.json root", token)).toEqual([
      6,
      "enable_auto_tidy insufficient_permissions root",
      "tidy_last_run critical root/tidy-status",
    ]);
    site.file("bad.json", JSON.stringify({ ca_validity_period: { root_expiry_critical: "soon" } }));
    const lines = ["", " nowhere", " -return-indicator=all root", " -health-config=~/bad.json root"];
    expect(await site.session(...lines.map((words) => `pki health-check${words}`))).toMatchInlineSnapshot(`
      "$ pki health-check
      ! Give the path of a PKI mount.
      exit 1
      $ pki health-check nowhere
      ! GET nowhere/cert/ca: 404 * no handler for route "nowhere/cert/ca". route entry not found.
      exit 1
      $ pki health-check -return-indicator=all root
      ! -return-indicator takes default, informational, warning, critical, permission.
      exit 1
      $ pki health-check -health-config=~/bad.json root
      ! root_expiry_critical must be a number or a duration.
      exit 1"
    `);
    expect(await site.json("pki health-check -list")).toMatchObject({
      root_issued_leaves: { enabled: true, certs_to_fetch: 100 },
    });
  });
});
