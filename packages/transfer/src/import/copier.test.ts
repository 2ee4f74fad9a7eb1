import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import type { Api } from "@strongroom/client/commands";
import { describe, expect, it } from "vitest";
import { PacedApi } from "../paced-api.ts";
import { Administrators } from "./administrators.ts";
import { Copier } from "./copier.ts";
import { Gaps } from "./gaps.ts";
import type { Inventory } from "./inventory.ts";
import type { Body, Kind } from "./kind.ts";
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

const schema = { properties: { period: {}, role_id: {}, vault_only: {} } };
const HELP = {
  openapi: { paths: { "/role": { post: { requestBody: { content: { "application/json": { schema } } } } } } },
};

/** Copies a role to a destination that stores whatever it is sent, and returns those writes by path. */
async function writesOf(method: string, body: Body, more: Partial<Kind> = {}): Promise<Record<string, Body>> {
  const written: Record<string, Body> = {};
  const call: Api["call"] = async ({ method, path, body, query }) => {
    if (query !== undefined) return { status: 200, refusal: undefined, text: "", json: HELP };
    if (method === "PUT") written[path] = JSON.parse(String(body));
    const data = written[path];
    return { status: data ? 200 : 404, refusal: undefined, text: "", json: data && { data } };
  };
  const server = { address: "memory", namespace: undefined, tokenAdvice: "", rate: 1000 };
  const target = new PacedApi({ call, send: call }, server);
  const record = new ImportRecord(target, "source");
  const run = {
    source: target,
    target,
    from: nothing(),
    to: nothing(),
    record,
    gaps: new Gaps(),
    clusterId: "source",
  };
  const backend = backendOf(CATALOGUE, { category: "auth", type: method }) ?? expect.unreachable();
  const kind = kindsIn(backend).find(({ path }) => path === "role/") ?? expect.unreachable();
  const place = { namespace: "", mount: "auth/m/", name: "web", path: "auth/m/role/web" };
  const options = {
    plans: false,
    addsOnly: false,
    replace: false,
    deletes: false,
    keepIds: false,
    offboarded: new Set<string>(),
  };
  const copier = new Copier({ ...run, ...options, administrators: new Administrators(run), catalogue: CATALOGUE });
  await copier.copy({ ...place, kind: { ...kind, ...more }, body, id: undefined, selected: true });
  return written;
}

describe("Copier", () => {
  const lacking = { vault_only: { lacking: "refused", default: 7 } } as const;

  it.each<[string, Body, boolean]>([
    ["Vault's default for a refused field", { vault_only: 7 }, true],
    ["another value for it", { vault_only: 8 }, false],
    ["an empty value for a field that is not declared", { label: "" }, true],
    ["another value for it, whatever its name", { label: "a" }, false],
    ["a value for a field without effect", { comment: "a" }, true],
  ])("decides whether a role arrives that has %s", async (_, settings, arrives) => {
    const written = await writesOf("approle", { period: 60, ...settings }, { lacking, harmless: ["comment"] });
    expect(written["auth/m/role/web"]).toEqual(arrives ? { period: 60, imported_from: "source/auth/m/" } : undefined);
  });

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
