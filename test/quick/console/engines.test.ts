import { describe, expect, it } from "vitest";
import {
  actions,
  address,
  commands,
  confirm,
  copied,
  facts,
  field,
  fill,
  labels,
  notices,
  paste,
  pick,
  press,
  rows,
  sees,
  shows,
  submit,
  text,
  title,
} from "./page.ts";
import { Site } from "./site.ts";
import { downloads } from "./window.ts";

const menu = rows("Pages of the mount");

const site: Site = new Site(async () => {
  await site.write("sys/mounts/transit", { type: "transit" });
  for (const name of ["orders", "mail"]) await site.write(`transit/keys/${name}`);
  await site.write("sys/mounts/pki", { type: "pki", config: { max_lease_ttl: "240h" } });
  await site.write("pki/root/generate/internal", { common_name: "Root, Inc", issuer_name: "root", key_type: "ec" });
  await site.write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h", generate_lease: true });
  await site.write("sys/auth/approle", { type: "approle" });
  await site.policy("shop", { "secret/data/shop/*": "read" });
});

describe("an engine", () => {
  it("is enabled, tuned and disabled", async () => {
    await site.open("engines");
    await press("Enable");
    await fill({ Type: "One-time codes", Path: "codes/" });
    await shows(commands, ["secrets enable -path=codes totp"]);
    await confirm("Enable");
    await press("Tuning");
    await fill({ description: "For the shop", max_lease_ttl: "2h" });
    await press("Save");
    await shows(notices, ["Saved."]);
    expect(await site.read("sys/mounts/codes/tune")).toMatchObject({
      description: "For the shop",
      max_lease_ttl: 7200,
    });
    expect(labels()).not.toContain("token_type");
    await press("All operations");
    await press("Disable");
    await fill({ "Type codes to confirm": "codes" });
    await confirm("Disable");
    await shows(address, "engines");
    expect(await site.read("sys/mounts")).not.toHaveProperty("codes/");
  });

  it("encrypts and decrypts text, with the keys that the token may use", async () => {
    const token = await site.tokenWith({
      "transit/keys": "list",
      "transit/encrypt/orders": "update",
      "transit/decrypt/*": "update",
    });
    await site.open("engines/transit/", token);
    await shows(menu, ["Encrypt", "Decrypt", "All operations"]);
    await shows(commands, ["write -force transit/encrypt/orders"]);
    await fill({ Name: "other" });
    await sees("Your token's rules do not allow this name.");
    await fill({ Name: "orders", plaintext: "Grüße" });
    await shows(commands, ["write transit/encrypt/orders plaintext=@plaintext.base64"]);
    await submit("Name");
    const ciphertext = await copied("ciphertext");
    expect(await site.write("transit/decrypt/orders", { ciphertext })).toEqual({
      plaintext: Buffer.from("Grüße").toString("base64"),
    });
    await press("Decrypt");
    await press("orders");
    await fill({ ciphertext });
    await submit("Name");
    expect(await copied("plaintext")).toBe("Grüße");
    expect(text()).not.toContain("Grüße");
    await press("All operations");
    await shows(
      () =>
        rows("Operations")()
          .map((row) => row.split(" | ", 2).join(" "))
          .sort(),
      ["decrypt/{name} update", "encrypt/{name} update", "keys list"],
    );
  });

  it("runs any other write only after a confirmation", async () => {
    await site.open("engines/transit/keys/mail");
    await shows(facts, expect.objectContaining({ latest_version: "1" }));
    expect(actions()).not.toContain("Save");
    await press("Rotate");
    await press("Run");
    await shows(title, "Run transit/keys/mail/rotate?");
    expect(await site.read("transit/keys/mail")).toMatchObject({ latest_version: 1 });
    await confirm("Run");
    expect(await site.read("transit/keys/mail")).toMatchObject({ latest_version: 2 });
  });
});

describe("a PKI mount", () => {
  it("issues a certificate, lists it, and revokes it", async () => {
    await site.open("engines/pki/", await site.tokenWith({ "pki/*": "read list update" }, { ttl: "10m" }));
    await fill({ common_name: "www.example.com", alt_names: "example.com" });
    await shows(commands, ["write pki/issue/web common_name=www.example.com alt_names=example.com"]);
    await submit("common_name");
    await press("Download private_key");
    expect(await downloads.get("private_key.pem")).toMatch(
      /^-----BEGIN EC PRIVATE KEY-----\n[^-]+-----END EC PRIVATE KEY-----\n$/,
    );
    expect(text()).not.toContain("PRIVATE KEY");
    await sees("BEGIN CERTIFICATE", "This ends earlier if your token does", "Their lease ends in ");
    await press("Certificates");
    const listed = () =>
      rows("Certificates")()
        .map((row) => row.replace(/ \S+…/, ""))
        .sort();
    await shows(listed, [
      "Root, Inc CA | valid | Root, Inc | TIME to TIME",
      "www.example.com example.com | valid | Root, Inc | TIME to TIME | Revoke",
    ]);
    await press("Revoke");
    await confirm("Revoke");
    await shows(() => listed()[1], "www.example.com example.com | revoked | Root, Inc | TIME to TIME");
    await press("Issuers");
    await shows(rows("Issuers"), ["root | default CRL"]);
    await press("Download the CRL of root");
    await shows(() => downloads.get("root.crl"), expect.stringMatching(/^-----BEGIN X509 CRL-----\n/));
    await press("Download root");
    await shows(() => downloads.get("root.crt"), expect.stringMatching(/^-----BEGIN CERTIFICATE-----\n/));
  });

  it("does not call a certificate valid if the token may not list revocations", async () => {
    await site.open("engines/pki/certs", await site.tokenWith({ "pki/certs/detailed": "list" }));
    await sees("Your token may not list revocations", "not expired");
    expect(actions()).not.toContain("Revoke");
  });

  it("has leases, which are found by their prefix and revoked", async () => {
    for (const name of ["a", "b"]) await site.write("pki/issue/web", { common_name: name });
    await site.write("pki/roles/web-2", { allow_any_name: true, key_type: "ec", ttl: "1h", generate_lease: true });
    await site.write("pki/issue/web-2", { common_name: "c" });
    await site.open("engines");
    for (const step of ["Leases", "pki/", "issue/", "web/"]) await press(step);
    await shows(title, "web");
    await expect.poll(rows("Leases")).toContainEqual(expect.stringMatching(/^[^/]+$/));
    expect(rows("Breadcrumbs")()).toEqual(["Engines", "Leases", "pki", "issue"]);
    await press(rows("Leases")()[0] ?? "");
    await shows(facts, expect.objectContaining({ State: "live", Ends: "TIME", Renewable: "no" }));
    await press("Revoke");
    await confirm("Revoke");
    await sees("This lease has ended");
    await press("web");
    await press("Revoke all");
    await fill({ "Type pki/issue/web/ to confirm": "pki/issue/web/" });
    await confirm("Revoke all");
    await sees("No leases");
    await press("issue");
    await shows(rows("Leases"), ["web-2/"]);
  });
});

describe("the form of an object", () => {
  it("creates a role, and deletes it", async () => {
    await site.write("auth/approle/role/other", { token_ttl: "1h" });
    await site.open("logins/approle/role/");
    await fill({ Name: "shop" });
    await press("Create");
    await shows(notices, ["This does not exist yet. Saving creates it."]);
    await pick("token_policies", "shop");
    await fill({ token_type: "batch", "Find a field": "token bound", token_bound_cidrs: "10.0.0.0/8, 127.0.0.1/32" });
    await sees("2 items.", "More options (2 changed)");
    await press("Save");
    await shows(notices, ["Saved."]);
    expect(await site.read("auth/approle/role/shop")).toMatchObject({
      token_policies: ["shop"],
      token_type: "batch",
      token_bound_cidrs: ["10.0.0.0/8", expect.stringMatching(/^127\.0\.0\.1/)],
    });
    await shows(commands, ["read auth/approle/role/shop"]);
    await press("Delete");
    await fill({ "Type shop to confirm": "shop" });
    await confirm("Delete");
    await shows(address, "logins/approle/role/");
    expect(await site.read("auth/approle/role/shop")).toBeUndefined();
  });

  it("patches only the edited fields, and not over another client's change of them", async () => {
    await site.write("pki/roles/edited", { allowed_domains: ["a.example"], ttl: "1h" });
    await site.open("engines/pki/roles/edited");
    await press("Add to allowed_domains");
    await fill({ "allowed_domains 2": "b.example", allow_subdomains: true });
    await press("Remove item 1 of allowed_domains");
    await shows(commands, ["patch pki/roles/edited allow_subdomains=true allowed_domains=b.example"]);
    await site.write("pki/roles/edited", { allowed_domains: ["c.example"], ttl: "2h" });
    await press("Save");
    await sees("Nothing was saved: ");
    await press("Save");
    await shows(notices, ["Saved."]);
    expect(await site.read("pki/roles/edited")).toMatchObject({
      allowed_domains: ["b.example"],
      allow_subdomains: true,
      ttl: 7200,
    });
  });

  it("keeps a pasted line break, points out invisible characters, and discards an edit", async () => {
    await site.open("engines/transit/tune");
    await paste("description", "one\ntwo\u200b");
    await press("Remove invisible characters");
    expect((await field("description")).value).toBe("one\ntwo");
    await press("Discard");
    await shows(commands, ["read sys/mounts/transit/tune"]);
  });

  it("shows a reader the values without a form", async () => {
    await site.open("engines/pki/roles/web", await site.tokenWith({ "pki/roles/web": "read" }));
    await shows(facts, expect.objectContaining({ ttl: "1h", key_type: "ec", allow_any_name: "true" }));
    expect([labels(), actions(), commands()]).toEqual([[], [], ["read pki/roles/web"]]);
  });
});
