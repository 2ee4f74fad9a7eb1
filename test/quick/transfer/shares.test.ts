import { describe, expect, it, onTestFinished } from "vitest";
import { MemoryServer } from "./memory-server.ts";

const SHARES = [
  "secret/shop/editor:entity:ann",
  "secret/shop/prod/approver:entity:bob",
  "secret/shop/viewer:group:support",
];

async function open() {
  const [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  onTestFinished(async () => void (await Promise.all([from.close(), to.close()])));
  await from.fill({
    "identity/entity/name/ann": {},
    "identity/entity/name/bob": {},
    "identity/group/name/support": {},
  });
  for (const name of SHARES) await from.write(`sys/shares/${name}`, name.includes("viewer") ? { ttl: "8h" } : {});
  return { from, to, imported: (...flags: string[]) => to.run(["import", ...flags], { other: from }) };
}

describe("an import", () => {
  it("gives shares to the new IDs of their holders, keeps their ends, and follows their removal", async () => {
    const { from, to, imported } = await open();
    expect(await imported()).toMatchObject({ code: 0 });
    expect(await to.keys("sys/shares/")).toEqual(SHARES);
    const timed = `sys/shares/${SHARES[2]}`;
    expect((await to.read(timed))["expiration"]).toBe((await from.read(timed))["expiration"]);
    await from.remove(timed);
    await imported("-replace", "-delete");
    await to.run(["kv", "unshare", "secret/shop", "ann"]);
    await imported("-replace", "-delete");
    expect(await to.keys("sys/shares/")).toEqual([SHARES[1]]);
  });

  it("brings a protection as a whole, after its secrets", async () => {
    const { from, to, imported } = await open();
    const path = "sys/protections/secret/pay";
    await from.write("secret/data/pay/db", { data: { a: 1 } });
    await from.write(path, { approvers: ["ann", "support"], approvals: 2, direct: ["bob"] });
    expect(await imported()).toMatchObject({ code: 0 });
    expect(await to.read(path)).toEqual(await from.read(path));
    expect(await to.read("secret/data/pay/db")).toMatchObject({ data: { a: 1 } });
  });

  it("withholds the share of a namesake, and an editor whose approver does not arrive", async () => {
    const { to, imported } = await open();
    await to.write("identity/entity/name/bob", { metadata: { team: "another" } });
    expect((await imported()).out).toContain("It would grant more than at the source");
    expect(await to.keys("sys/shares/")).toEqual([SHARES[2]]);
  });
});
