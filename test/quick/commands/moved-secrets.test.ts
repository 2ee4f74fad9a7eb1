/** `audit search` and `consumers` after `kv move`. */
import { expect, it } from "vitest";
import { Site } from "./site.ts";

it.each(["secret/shop/db secret/store/db", "secret/shop/ secret/store/", "-one-by-one secret/shop/ secret/store/"])(
  "the readers and consumers of a secret are found after kv move %s",
  async (operands) => {
    const site = await Site.open();
    await site.put("shop/db", { password: "first" });
    await site.run("kv get secret/shop/db");
    const secrets = [{ path: "secret/data/shop/db", version: 1 }];
    await site.write("sys/consumer-reports", { host: "web-1", instance: "app", secrets });
    expect(await site.run(`kv move -force ${operands}`)).toMatchObject({ code: 0 });
    await site.put("store/db", { password: "second" });

    expect(await site.run("audit search -path=secret/store/db -operation=read")).toMatchObject({
      code: 0,
      out: expect.stringMatching(/read +secret\/store\/db +ok, version 1, at secret\/shop\/db\n/),
      err: expect.stringMatching(/^The secret was moved from secret\/shop\/db at \S+\.\n$/),
    });
    expect(await site.json("audit search -path=secret/shop/db -format=json")).toMatchObject({
      related: [{ kind: "moved_to", path: "secret/data/store/db" }],
    });
    expect((await site.run("consumers secret/store/db")).out).toMatch(
      /web-1\/app .* outdated, still uses secret\/shop\/db/,
    );
  },
);
