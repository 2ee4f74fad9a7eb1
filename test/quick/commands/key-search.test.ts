import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

interface Page {
  readonly secrets: readonly { readonly path: string }[];
  readonly next: string;
}

async function open() {
  const site = await Site.open();
  await site.write("sys/mounts/old", { type: "kv" });
  await site.write("old/shop/env", { stripe_key: "1" });
  for (const name of ["shop/env", "shop/prod/env", "shop-2", "pay/env", "gone"])
    await site.put(name, { STRIPE_KEY: "1", other: "STRIPE" });
  await site.put("stripe", { STRIPE_KEY: "1" });
  await site.put("stripe", { token: "STRIPE_KEY" });
  await site.run("kv delete secret/gone");
  return site;
}

describe("kv search -keys", () => {
  it("finds the keys of current versions, and no value or path", async () => {
    const site = await open();
    expect(
      await site.session(
        "kv search -keys stripe",
        "kv search -keys -format=raw str?pe*key secret/+/prod",
        "kv search -keys paypal secret/shop",
      ),
    ).toMatchInlineSnapshot(`
      "$ kv search -keys stripe
      Secret | Keys
      old/shop/env | stripe_key
      secret/pay/env | STRIPE_KEY
      secret/shop-2 | STRIPE_KEY
      secret/shop/env | STRIPE_KEY
      secret/shop/prod/env | STRIPE_KEY
      $ kv search -keys -format=raw str?pe*key secret/+/prod
      secret/shop/prod/env
      $ kv search -keys paypal secret/shop
      ! No key contains "paypal". Searched: secret/shop and all below it.
      Secret | Keys
      ------ | ----"
    `);
  });

  it("shows only keys that the token may read, of secrets that it may list", async () => {
    const site = await open();
    await site.policy(
      "narrow",
      `path "secret/metadata/*" { capabilities = ["list"] }
      path "secret/metadata/pay/*" { capabilities = ["deny"] }
      path "secret/data/pay/*" { capabilities = ["read"] }
      path "secret/subkeys/shop/env" { capabilities = ["read"] }
      path "secret/data/shop-2" { capabilities = ["read"] }
      path "secret/data/shop/prod/*" {
        capabilities = ["read"]
        control_group = { factor "a" { identity { group_names = ["security"] approvals = 1 } } }
      }`,
    );
    const { token } = await site.person("ann", ["narrow"]);
    expect(await site.session({ line: "kv search -keys stripe", token })).toMatchInlineSnapshot(`
      "$ kv search -keys stripe
      ! WARNING! This token may not list secret/pay/.
      ! WARNING! This token may not see the keys of 3 secrets.
      Secret | Keys
      secret/shop-2 | STRIPE_KEY
      secret/shop/env | STRIPE_KEY"
    `);
  });

  it("gives a viewer the shared folder, and no sign of others", async () => {
    const site = await open();
    const { token } = await site.person("ann");
    await site.run("kv share secret/shop/prod ann viewer");
    const { out, err } = await site.run({ line: "kv search -keys -format=raw stripe", token });
    expect([out.trim(), err]).toEqual(["secret/shop/prod/env", ""]);
  });

  it.each([1, 2, 3])("finds each secret once, in pages of %i", async (limit) => {
    const site = await open();
    const paths: string[] = [];
    let after = "";
    do {
      const page = await site.write<Page>("sys/key-search", { folder: "secret", text: "stripe", limit, after });
      paths.push(...page.secrets.map(({ path }) => path));
      after = page.next;
    } while (after !== "");
    expect(paths).toEqual(["secret/pay/env", "secret/shop-2", "secret/shop/env", "secret/shop/prod/env"]);
  });
});
