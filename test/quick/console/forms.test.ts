import { describe, expect, it } from "vitest";
import { commands, confirm, copied, field, fill, press, sees, submit } from "./page.ts";
import { Site } from "./site.ts";

const site: Site = new Site();

async function save(): Promise<void> {
  await press("Save");
  await sees("Saved.");
}

/** Changes one field in a form, and expects that nothing else of the object has changed. */
async function changeOnly(
  path: string,
  name: string,
  [typed, stored]: [string, unknown],
  token?: string,
): Promise<void> {
  const before = await site.read(path);
  await site.open(path.startsWith("auth/") ? path.replace("auth/", "logins/") : `engines/${path}`, token);
  await fill({ [name]: typed });
  await save();
  expect(await site.read(path)).toEqual({ ...before, [name]: stored });
}

describe("a generated form changes one field and no other", () => {
  it("of roles that a write replaces whole, with and without the capability patch", async () => {
    await site.fill({
      "sys/mounts/pki": { type: "pki" },
      "sys/mounts/ssh": { type: "ssh" },
      "pki/root/generate/internal": { common_name: "root", key_type: "ec", ttl: "48h" },
      "pki/roles/web": { allow_any_name: true, key_type: "ec", ttl: "1h", ou: ["a,b", "c"] },
      "ssh/roles/ops": { key_type: "ca", allow_user_certificates: true, default_extensions: { "permit-pty": "" } },
    });
    await changeOnly("pki/roles/web", "max_ttl", ["2h", 7200]);
    const token = await site.tokenWith({ "+/roles/*": "read update" });
    await changeOnly("pki/roles/web", "max_ttl", ["3h", 10_800], token);
    await changeOnly("ssh/roles/ops", "default_user", ["ops", "ops"], token);
  });

  it("of the Kubernetes settings, whose token stays unless the host changes", async () => {
    await site.write("sys/auth/kubernetes", { type: "kubernetes" });
    await site.write("auth/kubernetes/config", { kubernetes_host: "http://127.0.0.1:1", token_reviewer_jwt: "a.b.c" });
    await changeOnly("auth/kubernetes/config", "issuer", ["shop", "shop"]);
    await fill({ kubernetes_host: "http://127.0.0.1:2" });
    await press("Save");
    await sees("needs token_reviewer_jwt again");
  });
});

describe("a generated form", () => {
  it("keeps a key __proto__ after it has read the object again", async () => {
    const path = "auth/jwt/role/ci";
    await site.write("sys/auth/jwt", { type: "jwt" });
    await site.write(path, { role_type: "jwt", user_claim: "sub", bound_claims: { account: "1" } });
    await site.open("logins/jwt/role/ci");
    const shown = async () => (await field("bound_claims")).value;
    await fill({ bound_claims: '{"__proto__":"a","account":"2"}' });
    await save();
    await expect.poll(shown).toContain('"account": "2"');
    await fill({ bound_claims: (await shown()).replace("{", '{"team":"shop",') });
    await save();
    const stored = async () => Object.entries((await site.read<{ bound_claims: object }>(path)).bound_claims);
    await expect
      .poll(async () => new Map(await stored()))
      .toEqual(
        new Map([
          ["team", "shop"],
          ["__proto__", "a"],
          ["account", "2"],
        ]),
      );
  });

  it("encrypts and decrypts with a new key of a new engine", async () => {
    await site.open("engines");
    await press("Enable");
    await fill({ Type: "Encryption (transit)" });
    await confirm("Enable");
    await press("Keys");
    await sees("There are none yet");
    await fill({ Name: "orders" });
    await submit("Name");
    await press("Save");
    await sees("latest_version");
    await press("Encrypt");
    await fill({ plaintext: "zoë's card" });
    await expect.poll(commands).toEqual([expect.stringContaining("transit/encrypt/orders")]);
    await submit("plaintext");
    const ciphertext = await copied("ciphertext");
    expect(ciphertext).toMatch(/^vault:v1:/);
    expect(commands().join()).not.toMatch("card");
    await press("Decrypt");
    await fill({ ciphertext, Name: "orders" });
    await submit("Name");
    await press("Show plaintext");
    await sees("zoë's card");
  });
});
