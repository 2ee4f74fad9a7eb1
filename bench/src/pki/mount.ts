/** The PKI mount of the benchmarks: a root and a role with EC P-256 keys. Certificates are stored. */
import type { Call } from "../subject.ts";
import type { Recipe } from "../wrk.ts";

/** Returns the request that issues a certificate, with a token that may do nothing else. */
export async function mountPki(call: Call): Promise<Recipe> {
  await call("POST", "sys/mounts/pki", { type: "pki" });
  await call("POST", "pki/root/generate/internal", { common_name: "Bench Root", key_type: "ec", ttl: "720h" });
  await call("POST", "pki/roles/bench", {
    allowed_domains: "example.com",
    allow_subdomains: true,
    key_type: "ec",
    ttl: "24h",
  });
  await call("POST", "sys/policies/acl/pki", { policy: 'path "pki/issue/bench" { capabilities = ["update"] }' });
  const { auth } = await call("POST", "auth/token/create", { policies: ["pki"], ttl: "24h" });
  const token = (auth as { client_token: string }).client_token;
  return { method: "POST", path: "/v1/pki/issue/bench", body: '{"common_name":"host-%d.example.com"}', token };
}

/** Returns the serial number. */
export async function issueOne(call: Call): Promise<string> {
  const { data } = await call("POST", "pki/issue/bench", { common_name: "one.example.com" });
  return (data as { serial_number: string }).serial_number;
}

/** As in docs/formats/pki.md. */
export function certificateRowPath(serial: string): string {
  const digits = serial.replaceAll(":", "");
  return `certs/${digits.slice(0, 3)}/${digits}`;
}
