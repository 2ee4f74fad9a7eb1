import { describe, expect, it } from "vitest";
import { csrFor, PkiMount } from "../testing/pki-mount.ts";

const SHOP = { permitted_dns_domains: "shop.test" };
const FORBIDDEN = /^the name constraints of the CA "Test Root" \(issuer [\w-]+\) do not permit the /;

/** Returns the mount of a new intermediate, with the role "any". It has the certificates of its chain. */
async function below(parent: PkiMount, fields: object = {}): Promise<PkiMount> {
  const mount = new PkiMount();
  const { csr } = await mount.ok("POST intermediate/generate/internal", { common_name: "Lower CA", key_type: "ec" });
  const signed = await parent.ok("POST root/sign-intermediate", { csr, format: "pem_bundle", ttl: "100h", ...fields });
  await mount.ok("POST intermediate/set-signed", { certificate: signed.certificate });
  await mount.ok("POST roles/any", { allow_any_name: true, key_type: "ec" });
  return mount;
}

describe("a CA with name constraints", () => {
  it("refuses a forbidden name on every path, and stores nothing", async () => {
    const { mount } = await PkiMount.withRoot(SHOP);
    const template = "CertTemplate{NotAfter: now + duration('1h'), DNSNames: [request.common_name]}";
    await mount.ok("POST cel/roles/any", { cel_program: { expression: `ValidationOutput{template: ${template}}` } });
    const paths = ["issue/any", "sign/any", "sign-verbatim", "sign-intermediate", "cel/issue/any", "cel/sign/any"]
      .flatMap((path) => (path.startsWith("cel") ? [path] : [path, `issuer/root/${path}`]))
      .map((path) => (path === "sign-intermediate" ? `root/${path}` : path))
      .concat("root/sign-self-issued");
    const bodyFor = async (common_name: string) => ({
      common_name,
      csr: csrFor(`/CN=${common_name}`, [`subjectAltName=DNS:${common_name}`]),
      certificate: (await new PkiMount().root({ common_name })).certificate,
    });
    const [forbidden, permitted] = [await bodyFor("www.bank.test"), await bodyFor("www.shop.test")];
    const rows = mount.storage.rows.size;
    for (const path of paths) {
      const { status, error } = await mount.ask(`POST ${path}`, forbidden);
      expect([status, error], path).toEqual([400, expect.stringMatching(FORBIDDEN)]);
      expect(error).toContain('name "www.bank.test"');
    }
    expect(mount.storage.rows.size).toBe(rows);
    for (const path of paths) await mount.ok(`POST ${path}`, permitted);
  });

  it.each([
    ["excluded_dns_domains", ".bank.test,bücher.test", ["*.bank.test", "bank.test.", "a.test bank.test"]],
    ["excluded_uri_domains", "bank.test", ["https://bank.test", "bank.test:443"]],
    ["excluded_email_addresses", "a+b@bank.test,.bank.test", ["*@bank.test", "a@*.bank.test"]],
  ])("is not created if one of its %s would exclude nothing", async (field, valid, useless) => {
    const mount = new PkiMount();
    for (const name of useless) {
      const body = { common_name: "Root", key_type: "ec", [field]: name };
      expect(await mount.error("POST root/generate/internal", body)).toContain(`"${name}" would exclude nothing`);
    }
    await mount.root({ [field]: valid });
  });

  it("binds the CAs below it, also if a manual chain leaves it out", async () => {
    const mount = await below((await PkiMount.withRoot(SHOP)).mount, { excluded_dns_domains: "pay.shop.test" });
    for (const manual_chain of [[], ["self"]]) {
      await mount.ok("PATCH issuer/default", { manual_chain });
      await mount.issue({ common_name: "www.shop.test" });
      expect(await mount.error("POST issue/any", { common_name: "bank.test" })).toMatch(FORBIDDEN);
      expect(await mount.error("POST issue/any", { common_name: "pay.shop.test" })).toContain('the CA "Lower CA"');
    }
  });
});

describe("the path length of a chain", () => {
  it("also limits a CA that has none of its own", async () => {
    const { mount, root } = await PkiMount.withRoot({ max_path_length: 1 });
    const lower = new PkiMount();
    const { certificate, private_key } = await lower.root({ common_name: "Other Root" });
    const signed = await mount.ok("POST root/sign-self-issued", { certificate });
    const crossed = new PkiMount();
    await crossed.ok("POST config/ca", { pem_bundle: [signed.certificate, root.certificate, private_key].join("\n") });
    const csr = csrFor("/CN=lowest");
    expect(await crossed.error("POST root/sign-intermediate", { csr })).toMatch(/"Test Root" .* allows no further CA/);
    await crossed.issue({ csr }, "sign-verbatim");
  });
});
