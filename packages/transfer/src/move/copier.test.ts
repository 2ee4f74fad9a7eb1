import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import type { Api } from "@strongroom/client/commands";
import { describe, expect, it } from "vitest";
import { PacedApi } from "../paced-api.ts";
import { Copier } from "./copier.ts";
import type { Inventory } from "./inventory.ts";
import type { Body } from "./kind.ts";
import { kindsIn } from "./mount-kinds.ts";
import { ImportRecord } from "./record.ts";

const nothing = (): Inventory => ({
  items: new Map(),
  unread: new Map(),
  unknown: new Map(),
  kvMounts: [],
  covered: new Set(),
  restrictions: new Map(),
});

/** Copies a role to a destination that stores whatever it is sent, and returns those writes by path. */
async function writesOf(method: string, body: Body): Promise<Record<string, Body>> {
  const written: Record<string, Body> = {};
  const call: Api["call"] = async ({ method, path, body }) => {
    if (method === "PUT") written[path] = JSON.parse(String(body));
    const data = written[path];
    return { status: data ? 200 : 404, refusal: undefined, text: "", json: data && { data } };
  };
  const server = { address: "memory", namespace: undefined, tokenAdvice: "", rate: 1000 };
  const target = new PacedApi({ call, send: call }, server);
  const record = new ImportRecord(target, "source");
  const ends = { source: target, target, from: nothing(), to: nothing(), record, clusterId: "source" };
  const backend = backendOf(CATALOGUE, { category: "auth", type: method }) ?? expect.unreachable();
  const kind = kindsIn(backend).find(({ path }) => path === "role/") ?? expect.unreachable();
  const place = { namespace: "", mount: "auth/m/", name: "web", path: "auth/m/role/web" };
  const copier = new Copier({ ...ends, catalogue: CATALOGUE, replace: false, keepIds: false }, { plans: false });
  await copier.copy({ ...place, kind, body, id: undefined, selected: true });
  return written;
}

describe("Copier", () => {
  it.each([
    ["a role ID to its own endpoint for gcp", "gcp", { role_id: "id" }, [undefined, { role_id: "id" }]],
    ["no role ID for a role without one", "gcp", {}, [undefined, undefined]],
    ["the role ID of an AppRole only with the role", "approle", { role_id: "id" }, ["id", undefined]],
  ])("writes %s", async (_, method, id, expected) => {
    const written = await writesOf(method, { period: 60, ...id });
    expect(written["auth/m/role/web"]).toMatchObject({ period: 60 });
    expect([written["auth/m/role/web"]?.["role_id"], written["auth/m/role/web/role-id"]]).toEqual(expected);
  });
});
