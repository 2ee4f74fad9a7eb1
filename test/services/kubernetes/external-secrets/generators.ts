/** Tests of leased credentials, certificates and other generated values. */
import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { postgres, shop, soon, synced, users, vault } from "./shop.ts";

const generated = (name: string) => ({
  dataFrom: [{ sourceRef: { generatorRef: { kind: "VaultDynamicSecret", name } } }],
});
const addGenerator = (name: string, spec: object) =>
  shop.add("VaultDynamicSecret", name, { spec: { provider: shop.provider, ...spec } });

export function testGenerators(): void {
  it("gives each ExternalSecret its own database user, replaces a revoked one, and revokes it at the end", async () => {
    await addGenerator("db", { path: "database/creds/reader" });
    const first = await synced("db", generated("db"));
    const other = await synced("db-once", { ...generated("db"), refreshPolicy: "CreatedOnce" });
    expect(new Set(await users())).toEqual(new Set([first["username"], other["username"]]));
    await vault.write("sys/leases/revoke-prefix/database/creds/reader");
    await soon(() => shop.data("db")).not.toEqual(first);
    await soon(() => shop.data("db-once")).not.toEqual(other);
    await shop.delete("ExternalSecret", "db-once");
    await soon(users).toEqual([(await shop.data("db"))?.["username"]]);
  });

  it("issues a certificate, and a new one on demand", async () => {
    await vault.write("sys/mounts/pki", { type: "pki" });
    await vault.write("pki/root/generate/internal", { common_name: "root", key_type: "ec", ttl: "48h" });
    await vault.write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    await addGenerator("tls", { path: "pki/issue/web", method: "POST", parameters: { common_name: "web.test" } });
    const data = {
      "tls.crt": '{{ printf "%s\\n%s" .issuing_ca .certificate | filterCertChain "leaf" }}',
      "tls.key": "{{ .private_key }}",
    };
    const first = await synced("tls", {
      ...generated("tls"),
      target: { template: { type: "kubernetes.io/tls", data } },
    });
    expect(new X509Certificate(first["tls.crt"] ?? "").subject).toBe("CN=web.test");
    await shop.patch("ExternalSecret", "tls", { metadata: { annotations: { "force-sync": "now" } } });
    await soon(() => shop.data("tls")).not.toEqual(first);
  });

  it("follows a static role", async () => {
    await postgres.query("CREATE ROLE fixed LOGIN");
    await vault.write("database/static-roles/fixed", { db_name: "main", username: "fixed", rotation_period: "1h" });
    await addGenerator("static", { path: "database/static-creds/fixed" });
    const { password } = await synced("static", generated("static"));
    await vault.write("database/rotate-role/fixed");
    await soon(async () => (await shop.data("static"))?.["password"]).not.toBe(password);
  });

  it("makes a value without a lease anew at each interval", async () => {
    await addGenerator("random", { path: "sys/tools/random", method: "POST" });
    expect(await synced("random", generated("random"))).toEqual({ random_bytes: expect.any(String) });
    const first = await synced("restless", { ...generated("random"), refreshInterval: "1s" });
    await soon(() => shop.data("restless")).not.toEqual(first);
    await shop.delete("ExternalSecret", "restless");
  });
}
