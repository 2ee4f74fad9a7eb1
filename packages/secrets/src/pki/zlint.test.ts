import { execFile, execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { beforeAll, describe, expect, it } from "vitest";
import { PkiMount } from "./testing/pki-mount.ts";

const INSTALLER = fileURLToPath(new URL("../../../../test/programs/zlint.sh", import.meta.url));
/** The other sources are the rules of browsers and regulators for public CAs. */
const SOURCES = "RFC3279,RFC5280,RFC5480,RFC5891,RFC8813,Community";

let zlint = "";

beforeAll(async () => {
  zlint = (await promisify(execFile)(INSTALLER)).stdout.trim();
}, 900_000);

function findings(pem: string): string[] {
  const output = execFileSync(zlint, ["-includeSources", SOURCES], { input: pem, encoding: "utf8" });
  const results = Object.entries(JSON.parse(output) as Record<string, { result: string }>);
  expect(results.map(([, { result }]) => result)).toContain("pass");
  return results.filter(([, { result }]) => ["warn", "error", "fatal"].includes(result)).map(([name]) => name);
}

describe("ZLint", () => {
  it.each(["rsa", "ec", "ed25519"])(
    "has no finding for a root, an intermediate, a leaf and a CRL with %s",
    async (key_type) => {
      const { mount, root } = await PkiMount.withRoot({ key_type, country: "DE", organization: "Example" });
      await mount.ok("POST config/urls", {
        issuing_certificates: "http://example.com/ca",
        crl_distribution_points: "http://example.com/crl",
        ocsp_servers: "http://example.com/ocsp",
      });
      await mount.ok("PATCH roles/any", { key_type, policy_identifiers: "1.2.3.4" });
      const { csr } = await mount.ok("POST intermediate/generate/internal", {
        common_name: "Test Intermediate",
        key_type,
      });
      const intermediate = await mount.ok("POST root/sign-intermediate", { csr, permitted_dns_domains: "example.com" });
      const leaf = await mount.revoked({ alt_names: "*.example.com", ip_sans: "192.0.2.1" });
      const { crl } = await mount.ok("GET issuer/root/crl");
      expect([root.certificate, intermediate.certificate, leaf.certificate, crl].map(findings)).toEqual([
        [],
        [],
        [],
        [],
      ]);
    },
  );
});
