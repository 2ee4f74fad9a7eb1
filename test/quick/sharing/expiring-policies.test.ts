/** A share does not outlast an expiring policy that has allowed it. */
import { share } from "@strongroom/workflows/shares";
import { expect, it } from "vitest";
import { ALL, type Office, rule } from "./office.ts";
import { DB, editor, HOUR_MS, withAnn } from "./shop.ts";

const SHARING = rule("sys/shares/secret/*", ["read", "list", "update", "delete"]);
const rightsAt = (name: string) => rule(`secret/+/${name}/*`, ALL);

/** Lea has the policy `own`, and for an hour the policy `incident`. */
async function withLea(own: string, incident: string, namespace = ""): Promise<Office> {
  const office = await withAnn(namespace);
  await office.policy("own", own);
  await office.write("sys/policies/acl/incident", { policy: incident, ttl: "1h" });
  await office.person("lea", "own", "incident");
  return office;
}

function shareWithAnn(office: Office, body = {}) {
  const path = `sys/shares/secret/shop/editor:${office.ids.get("ann")}`;
  return office.as("lea").send({ operation: "update", path, body });
}

async function annAfter(office: Office, hours: number, path = DB): Promise<string> {
  office.cluster.time.jumpWall(hours * HOUR_MS);
  return await office.tries("ann", "read", path);
}

it.each(["", "team/"])("a share in '%s' that needs the policy ends with it, and says so", async (namespace) => {
  const office = await withLea(SHARING, rightsAt("shop"), namespace);
  expect((await shareWithAnn(office, { ttl: "8h" }))?.warnings).toEqual([expect.stringContaining("The share ends at")]);
  expect([await annAfter(office, 0.9), await annAfter(office, 0.2)]).toEqual(["allowed", "denied"]);
});

it("a share that needs the policy's sudo ends with it", async () => {
  const office = await withLea(SHARING, rule("sys/shares/secret/*", ["update", "sudo"]));
  await shareWithAnn(office);
  expect([await annAfter(office, 0), await annAfter(office, 2)]).toEqual(["allowed", "denied"]);
});

it("a share ends if a timed membership and the policy each allow it", async () => {
  const office = await withLea(SHARING, rightsAt("shop"));
  await office.policy("timed", rightsAt("shop"));
  await office.group("on-call", ["timed"]);
  await office.write(`identity/membership/${office.ids.get("on-call")}/${office.ids.get("lea")}`, { ttl: "90m" });
  await shareWithAnn(office);
  expect([await annAfter(office, 0), await annAfter(office, 2)]).toEqual(["allowed", "denied"]);
});

it("a share stays if other policies allow it", async () => {
  const office = await withLea(SHARING + rightsAt("shop"), rightsAt("shop"));
  await shareWithAnn(office);
  expect(await annAfter(office, 2)).toBe("allowed");
});

it("a share that was there before is not shortened", async () => {
  const office = await withLea(SHARING, rightsAt("shop"));
  await share(office.api, editor("ann"));
  await shareWithAnn(office);
  expect(await annAfter(office, 2)).toBe("allowed");
});

it.each([
  ["incident", "denied"],
  ["own", "allowed"],
])("after a move to a folder that the policy %s allows, the share's holder is %s there", async (source, result) => {
  const [own, incident] = source === "own" ? [rightsAt("store"), "# empty"] : ["", rightsAt("store")];
  const office = await withLea(rightsAt("shop") + rule("secret/move/*", ["update"]) + own, incident);
  await share(office.api, editor("ann"));
  const body = { destination: "secret/store/", recursive: true };
  await office.as("lea").send({ operation: "update", path: "secret/move/shop", body });
  expect(await annAfter(office, 2, "secret/data/store/db")).toBe(result);
});
