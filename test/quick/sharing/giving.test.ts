/** Giving never shortens other access, whoever gives and however their own access ends. */
import { type Api, accessTo, SharingError, share, shareWithApplication, unshare } from "@strongroom/workflows/shares";
import { describe, expect, it } from "vitest";
import { ALL, folder, type Office, rule } from "./office.ts";
import { application, DB, editor, HOUR_MS, SHOP, viewer, withAnn } from "./shop.ts";

const TEAM = folder("secret/team");
const TEAM_KEY = "secret/data/team/a/key";

/** Max may do everything for two hours. Returns the path of that membership too. */
async function withOnCall(): Promise<readonly [Office, string]> {
  const office = await withAnn();
  await office.policy("admin", rule("*", ALL));
  await office.person("max");
  await office.group("on-call", ["admin"]);
  const membership = `identity/membership/${office.ids.get("on-call")}/${office.ids.get("max")}`;
  await office.write(membership, { ttl: "2h" });
  return [office, membership];
}

const rightsOf = async (office: Office, who = "ann") =>
  `${await office.tries(who, "read", DB)} ${await office.tries(who, "update", DB)}`;

describe("a giver who is on call", () => {
  it("leaves a lasting viewer whom he makes an editor", async () => {
    const [office] = await withOnCall();
    await share(office.api, viewer("ann"));
    expect((await share(office.as("max"), editor("ann"))).steps).toEqual(["Add ann as editor of secret/shop/"]);
    expect(await rightsOf(office)).toBe("allowed allowed");
    office.cluster.time.advance(2 * HOUR_MS);
    expect(await rightsOf(office)).toBe("allowed denied");
    await share(office.api, editor("ann"));
    expect(await office.objects()).toEqual([expect.stringContaining("shop/editor:")]);
  });

  it("makes a lasting editor a lasting viewer, in one commit", async () => {
    const [office] = await withOnCall();
    await share(office.api, editor("ann"));
    const writes: string[] = [];
    const api = office.as("max");
    const send: Api["send"] = (call) => {
      if (call.operation === "update" || call.operation === "delete") writes.push(call.operation);
      return api.send(call);
    };
    await share({ ...api, send }, viewer("ann"));
    office.cluster.time.advance(2 * HOUR_MS);
    expect([writes, await rightsOf(office)]).toEqual([["update"], "allowed denied"]);
  });

  it("extends a share, which keeps its earlier end when his access is withdrawn", async () => {
    const [office, membership] = await withOnCall();
    await share(office.api, { ...viewer("ann"), ttlSeconds: 3600 });
    const { end } = (await accessTo(office.api, SHOP)).shares[0] ?? {};
    await share(office.as("max"), viewer("ann"));
    expect((await accessTo(office.api, SHOP)).shares[0]?.end).not.toBe(end);
    await office.api.send({ operation: "delete", path: membership });
    expect([await rightsOf(office), (await accessTo(office.api, SHOP)).shares[0]?.end]).toEqual([
      "allowed denied",
      end,
    ]);
    office.cluster.time.advance(HOUR_MS);
    expect(await rightsOf(office)).toBe("denied denied");
  });

  it("issues a further token, and the first one keeps the folder", async () => {
    const [office] = await withOnCall();
    const { token: first = "" } = (await shareWithApplication(office.api, application("web"))).credential;
    await shareWithApplication(office.as("max"), application("web"));
    await shareWithApplication(office.api, { ...application("web"), ttlSeconds: 60 });
    office.cluster.time.advance(3 * HOUR_MS);
    expect(await rightsOf(office, first)).toBe("allowed denied");
    expect((await accessTo(office.api, SHOP)).shares).toMatchObject([{ name: "web", end: "never" }]);
  });
});

describe("a write that merges", () => {
  it("keeps a later end, and says so", async () => {
    const office = await withAnn();
    await share(office.api, { ...viewer("ann"), ttlSeconds: 7200 });
    const { notes } = await share(office.api, { ...viewer("ann"), ttlSeconds: 60 });
    office.cluster.time.advance(HOUR_MS);
    expect([notes, await rightsOf(office)]).toEqual([[expect.stringContaining("and keeps it")], "allowed denied"]);
  });

  it.each([
    ["no rule for it", rule("sys/shares/secret/shop/viewer:*", ALL)],
    [
      "a deny of another name",
      rule("sys/shares/*", ALL) + rule("sys/shares/secret/shop/editor:userpass-ann", ["deny"]),
    ],
  ])("replaces no role that its client may not delete: %s", async (_, policy) => {
    const office = await withAnn();
    await office.policy("lead", policy, rule("secret/*", ALL));
    await office.person("lea", "lead");
    await share(office.api, editor("ann"));
    expect(await office.tries("lea", "update", "sys/shares/secret/shop/viewer:ann", { merge: true })).toBe("denied");
    expect(await office.objects()).toEqual([expect.stringContaining("shop/editor:")]);
  });
});

describe("an application", () => {
  it("gets a role for each subject, and all of them end with it", async () => {
    const office = await withAnn();
    await office.write("sys/auth/kubernetes", { type: "kubernetes" });
    const admit = async (subject: string, more = {}) =>
      (await shareWithApplication(office.api, { ...application("web", "kubernetes"), subject, ...more })).command;
    await admit("shop/web");
    await office.write("auth/kubernetes/role/web", { token_ttl: "5m" });
    expect([await admit("batch/job"), await admit("shop/web"), await admit("batch/job")]).toEqual(
      ["web.2", "web", "web.2"].map((role) => expect.stringContaining(`-login=role=${role} `)),
    );
    expect(await admit("test/web", { ttlSeconds: 60 })).toContain("-login=role=web.3 ");
    expect([
      await office.read("auth/kubernetes/role/web"),
      await office.read("auth/kubernetes/role/web.2"),
    ]).toMatchObject([
      { bound_service_account_namespaces: ["shop"], bound_service_account_names: ["web"], token_ttl: 300 },
      { bound_service_account_namespaces: ["batch"], bound_service_account_names: ["job"] },
    ]);
    await unshare(office.api, viewer("web"));
    expect(await office.names(office.cluster.node.rootToken, "auth/kubernetes/role/")).toEqual([]);
  });

  it("with an end is listed with it, can be extended, and ends without its other subjects", async () => {
    const office = await withAnn();
    await office.write("sys/auth/github", { type: "jwt" });
    const wish = { ...application("web", "github"), subject: "4711" };
    const ends = async () => (await accessTo(office.api, SHOP)).shares.map(({ end }) => end);
    const roles = () => office.names(office.cluster.node.rootToken, "auth/github/role/");
    for (const ttlSeconds of [60, 7200, 60]) await shareWithApplication(office.api, { ...wish, ttlSeconds });
    await shareWithApplication(office.api, { ...wish, subject: "4711@next" });
    office.cluster.time.advance(HOUR_MS);
    expect([(await ends()).sort(), await roles()]).toEqual([
      [expect.stringMatching(/Z$/), "never"],
      ["web", "web.2"],
    ]);
    office.cluster.time.advance(HOUR_MS);
    await office.cluster.runTasks("scheduler");
    expect([await ends(), await roles()]).toEqual([["never"], ["web.2"]]);
  });

  it("gets a second folder and another role by its name, and keeps its token until the last share ends", async () => {
    const office = await withAnn();
    const { token = "" } = (await shareWithApplication(office.api, application("web"))).credential;
    await expect(share(office.api, viewer("web", TEAM))).rejects.toThrow("give application:web");
    await expect(share(office.api, viewer("application:api", TEAM))).rejects.toThrow(SharingError);
    await share(office.api, viewer("application:web", TEAM));
    await share(office.api, editor("application:web"));
    expect([await rightsOf(office, token), await office.tries(token, "read", TEAM_KEY)]).toEqual([
      "allowed allowed",
      "allowed",
    ]);
    const { notes } = await shareWithApplication(office.api, { ...application("web"), folder: TEAM });
    expect(notes).toContainEqual(expect.stringContaining("further shares"));
    await unshare(office.api, viewer("web"));
    expect([await rightsOf(office, token), await office.tries(token, "read", TEAM_KEY)]).toEqual([
      "denied denied",
      "allowed",
    ]);
    await office.cluster.sweepDuring(unshare(office.api, viewer("application:web", TEAM)));
    expect([await office.tries(token, "read", "auth/token/lookup-self"), await office.objects()]).toEqual([
      "denied",
      [],
    ]);
  });

  it("is not guessed among several of one name, or taken for one with a longer name", async () => {
    const office = await withAnn();
    const old = viewer("application:web", folder("old/shop"));
    await shareWithApplication(office.api, application("web-viewer"));
    await expect(share(office.api, old)).rejects.toThrow("names no application");
    for (const at of [SHOP, TEAM]) await shareWithApplication(office.api, { ...application("web"), folder: at });
    await expect(share(office.api, old)).rejects.toThrow("several applications are named");
    expect((await share(office.api, editor("application:web", TEAM))).steps).toHaveLength(2);
  });
});
