/** What becomes of a share when its folder moves, its maker leaves or it is taken back. */
import { readFileSync } from "node:fs";
import {
  accessTo,
  approvalLines,
  markDue,
  moveShares,
  planMove,
  readsBy,
  requireApproval,
  share,
  shareWithApplication,
  sourceText,
  unshare,
} from "@strongroom/workflows/shares";
import { describe, expect, it } from "vitest";
import { ALL, folder, GATE, Office, rule } from "./office.ts";
import { DB, SHOP } from "./shop.ts";

const ANN = { folder: SHOP, name: "ann", role: "editor" } as const;
const WEB = { folder: SHOP, name: "web", role: "viewer", method: "token", environment: {} } as const;

async function sharedWithAnn(): Promise<Office> {
  const office = await Office.open();
  await office.policy("own");
  await office.person("ann", "own");
  await share(office.api, ANN);
  return office;
}

/** Gives `max` a policy for one minute. */
async function onCall(office: Office, policy: string): Promise<void> {
  await office.person("max");
  await office.policy("timed", policy);
  await office.group("on-call", ["timed"]);
  await office.write(`identity/membership/${office.ids.get("on-call")}/${office.ids.get("max")}`, { ttl: 60 });
}

describe("the end of a share with a policy", () => {
  it("names the other ways of those who hold the policy", async () => {
    const office = await sharedWithAnn();
    const wish = { ...ANN, name: "policy:own" };
    await share(office.api, wish);
    expect((await unshare(office.api, wish)).verdict?.answer).toBe("no");
    await unshare(office.api, ANN);
    expect((await unshare(office.api, wish)).verdict?.answer).toBe("yes");
  });
});

describe("a move", () => {
  it("names each rule that restricts a recipient, until the destination has it too", async () => {
    const office = await sharedWithAnn();
    const move = { from: SHOP, to: folder("secret/store") };
    for (const ruleAt of [
      (at: string) => rule(`secret/data/${at}/prod/*`, ["deny"]),
      (at: string) => rule(`secret/destroy/${at}/+/db`, ["deny"]),
      (at: string) => rule(`secret/data/${at}*`, ["read", "update"], GATE),
      (at: string) => rule(`secret/data/${at}/db`, ALL, 'min_wrapping_ttl = "1s"'),
    ]) {
      await office.policy("own", ruleAt("shop"));
      expect((await planMove(office.api, move)).obstacles, ruleAt("shop")).toEqual([
        expect.stringContaining("The policy own restricts secret/shop/"),
      ]);
      await office.policy("own", ruleAt("shop"), ruleAt("store"));
      expect((await planMove(office.api, move)).obstacles, ruleAt("store")).toEqual([]);
    }
    await office.policy("own", rule("secret/data/shop*", ["read"]));
    expect((await planMove(office.api, move)).obstacles).toEqual([]);
  });

  it.each([
    ["sys/mounts/old/tune", { options: { version: "2" } }, "old/+/", "old/data/"],
    ["sys/remount", { from: "old", to: "new" }, "new/", "new/"],
  ])(
    "by %s is refused until a deny has its counterpart, and then takes the shares along",
    async (path, body, ruled, values) => {
      const office = await sharedWithAnn();
      await share(office.api, { ...ANN, folder: folder("old/shop") });
      await office.policy("elsewhere", rule("old/team/*", ["deny"]));
      await office.policy("own", rule("old/shop/prod/*", ["deny"]));
      await expect(office.write(path, body)).rejects.toThrow("would no longer: own.");
      await office.policy("own", rule("old/shop/prod/*", ["deny"]), rule(`${ruled}shop/prod/*`, ["deny"]));
      expect(await office.tries("ann", "read", "old/shop/db")).toBe("allowed");
      await office.write(path, body);
      expect([
        await office.tries("ann", "read", `${values}shop/db`),
        await office.tries("ann", "read", `${values}shop/prod/db`),
      ]).toEqual(["allowed", "denied"]);
    },
  );

  it.each([
    ["has other secrets", "team", rule("secret/*", ALL)],
    ["A policy restricts", "store", rule("secret/*", ALL) + rule("secret/data/shop/later", ["deny"])],
    [
      "more at the destination than this token has",
      "store",
      rule("secret/*", ALL) + rule("secret/data/store/*", ["create"]),
    ],
  ])("by a plain request leaves the shares, and says why: %s", async (reason, to, policy) => {
    const office = await sharedWithAnn();
    await office.policy("mover", policy);
    await office.person("max", "mover");
    const body = { destination: `secret/${to}`, recursive: true };
    expect(await office.as("max").send({ operation: "update", path: "secret/move/shop", body })).toMatchObject({
      warnings: [expect.stringContaining(reason)],
    });
    expect(await office.tries("ann", "read", `secret/data/${to}/db`)).toBe("denied");
  });

  it.each([
    ["membership", 0],
    ["share", 0],
    ["membership", 30],
    ["share", 30],
  ])("with a timed %s takes no share along that could outlast its withdrawal: ttl %i", async (way, ttl) => {
    const office = await sharedWithAnn();
    await office.write("sys/shares/secret/shop/editor:ann", { ttl });
    await onCall(office, way === "share" ? "" : rule("secret/*", ALL));
    if (way === "share") await office.write("sys/shares/secret/editor:max", { ttl: 60 });
    const body = { destination: "secret/store", recursive: true };
    expect(await office.tries("max", "update", "secret/move/shop", body)).toBe("allowed");
    expect(await office.tries("ann", "read", "secret/data/store/db")).toBe("denied");
  });

  it("of shares by someone with timed access loses no lasting one", async () => {
    const office = await sharedWithAnn();
    const move = { from: SHOP, to: folder("secret/team") };
    await onCall(office, rule("*", ALL));
    await expect(moveShares(office.as("max"), move)).rejects.toThrow("also stay at secret/shop/");
    await moveShares(office.api, move);
    expect(await office.read("sys/shares/secret/team/editor:ann")).toMatchObject({ expiration: "" });
    expect(await office.objects()).toHaveLength(1);
  });

  it("does not hide a share from the offboarding of its giver", async () => {
    const office = await sharedWithAnn();
    await office.policy("admin", rule("*", ALL));
    await office.person("eve", "admin");
    await office.group("friends", []);
    for (const at of [SHOP, folder("old/team")]) await share(office.as("eve"), { ...ANN, folder: at, name: "friends" });
    await office.write("secret/move/shop", { destination: "secret/store", recursive: true });
    const { grants = [] } = (await office.read<{ grants: { name: string }[] }>("sys/offboard/userpass-eve")) ?? {};
    expect(grants.map(({ name }) => name).sort()).toEqual([
      "sys/shares/old/team/editor:group:friends",
      "sys/shares/secret/store/editor:group:friends",
    ]);
  });

  it("names an enclosing gate that it leaves, although the folder takes its own along", async () => {
    const office = await sharedWithAnn();
    const move = { from: folder("secret/shop/prod"), to: folder("secret/prod") };
    await office.person("bob");
    await requireApproval(office.api, { folder: SHOP, approvers: ["bob"] });
    await requireApproval(office.api, { folder: move.from, approvers: ["ann"] });
    expect((await planMove(office.api, move)).obstacles).toEqual([
      "Changes in secret/shop/ need approval, and those of secret/prod/ would have other approvers.",
    ]);
    await requireApproval(office.api, { folder: move.from, approvers: ["bob"] });
    expect((await planMove(office.api, move)).obstacles).toEqual([]);
  });
});

describe("the token of an application", () => {
  it("ends after its time, although it renews itself and a later token lasts", async () => {
    const office = await Office.open();
    const { token = "" } = (await shareWithApplication(office.api, { ...WEB, ttlSeconds: 3600 })).credential;
    await office.tries(token, "update", "auth/token/renew-self", { increment: "700h" });
    await shareWithApplication(office.api, WEB);
    office.cluster.time.advance(3_601_000);
    expect(await office.tries(token, "read", DB)).toBe("denied");
  });

  it("is listed as ended once its maker is offboarded", async () => {
    const office = await Office.open();
    await office.policy("admin", rule("*", ALL));
    await office.person("ada", "admin");
    await shareWithApplication(office.as("ada"), WEB);
    await office.cluster.sweepDuring(office.write("sys/offboard/userpass-ada", {}));
    expect((await accessTo(office.api, SHOP)).shares).toMatchObject([{ name: "web", end: "over" }]);
  });
});

describe("the reads of a former recipient", () => {
  it("include the current version after a look at an old one, and follow a move", async () => {
    const office = await sharedWithAnn();
    await office.write(DB, { data: { password: "second value" } });
    for (const version of ["2", "1"]) await office.as("ann").send({ operation: "read", path: DB, query: { version } });
    const { from } = await unshare(office.api, ANN);
    expect(await markDue(office.api, await readsBy(office.api, SHOP, from))).toEqual([DB]);
    await office.write("secret/move/shop", { destination: "secret/store", recursive: true });
    expect(await readsBy(office.api, folder("secret/store"), from)).toMatchObject({
      names: ["secret/store/db"],
      verdict: { answer: "yes" },
    });
  });

  it("are unknown, with the server's reason, if it refuses the search", async () => {
    const office = await sharedWithAnn();
    expect(await readsBy(office.api, SHOP, { kind: "person", id: "", name: "nobody" })).toMatchObject({
      isUnsearched: true,
      verdict: { answer: "unknown", reasons: [expect.stringMatching(/refused the search: .*(client|names)/)] },
    });
  });

  it("of a group name the readers who may have left it", async () => {
    const office = await sharedWithAnn();
    await office.group("support", [], "ann");
    await office.tries("ann", "read", DB);
    await office.group("support", []);
    const { from } = await unshare(office.api, { folder: SHOP, name: "support" });
    expect((await readsBy(office.api, SHOP, from)).verdict).toEqual({
      answer: "unknown",
      reasons: [expect.stringMatching(/former members.*ann/)],
    });
  });
});

describe("the rights in the guide", () => {
  it("are enough to share, list, take back and mark", async () => {
    const office = await sharedWithAnn();
    const pages = ["guides/access/sharing.md", "reference/shares.md"]
      .map((page) => readFileSync(new URL(`../../../docs/${page}`, import.meta.url), "utf8"))
      .join("");
    const rights = [...pages.matchAll(/```hcl\n(path[^`]+)```/g)].map(([, rules]) => rules).join("");
    await office.policy("sharer", rights);
    await office.person("sam", "sharer");
    await office.group("support", [], "ann");
    const api = office.as("sam");
    await share(api, { ...ANN, name: "support" });
    await share(api, { ...ANN, name: "sam", ttlSeconds: 60 });
    await shareWithApplication(api, WEB);
    expect((await accessTo(api, SHOP)).shares).toHaveLength(4);
    await office.tries("ann", "read", DB);
    for (const name of ["support", "sam", "web"]) await office.cluster.sweepDuring(unshare(api, { ...ANN, name }));
    const reads = await readsBy(api, SHOP, (await unshare(api, ANN)).from);
    expect(await office.cluster.sweepDuring(markDue(api, reads))).toEqual([DB]);
  });
});

describe("the list of a folder", () => {
  it("takes no link for a root token, and says nobody only of a complete list", () => {
    const holder = { name: "aws", reads: true, writes: true, policies: [] };
    expect(["token", "link"].map((kind) => sourceText({ ...holder, kind }))).toEqual([
      "policy root",
      "the rights of its owner",
    ]);
    const verdict = { answer: "unknown", reasons: ["sealed"] } as const;
    expect(approvalLines({ approvers: [], protections: [], ungated: [], verdict }).join()).toContain("unknown");
  });
});
