/** Compares what each write declares with what it does: the rows that it changes, and its way through a gate. */

import { CATALOGUE, routeOf } from "@strongroom/catalogue";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { effectPathsOf, targetOf } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import { effectOf, parseJson } from "@strongroom/logical";
import { matchesPattern, parsePattern } from "@strongroom/policy";
import { toHex, utf8 } from "@strongroom/runtime";
import { KEY_KIND, type Mutation, type Row, UNPACED } from "@strongroom/storage";
import { authOf, wrapOf } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { capturesOf, isWrite, MOUNT_PATHS, RouteTable } from "./route-table.ts";
import { NOT_WALKED } from "./sample-changes.ts";
import { prepared, type Write, writesOf } from "./writes.ts";

const GATE = 'control_group = { factor "f" { identity { group_names = ["walk-approvers"] approvals = 1 } } }';
const ALL = 'capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"]';

let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
});
afterAll(() => restoreNetwork());

/** Sends a write, and returns the keys of the rows that it has changed, and its faults. Epochs are empty, and no object. */
async function outcomeOf(table: RouteTable, write: Write): Promise<Record<"rows" | "faults", readonly string[]>> {
  const { route, operation, path, body } = write;
  const effect = effectOf(route.definition, operation);
  // A write may end its own token.
  const isOwn = effect.class === "credential" || route.mount === "auth/token/";
  const own = isOwn ? authOf(await table.call("update", "auth/token/create")) : undefined;
  const commit = vi.spyOn(table.node.store, "commit");
  const { status, error, data } = await table.awaited(
    path,
    table.send(operation, path, body, write.token ?? own?.token),
  );
  const mutations = commit.mock.calls.flatMap(([draft]) => draft.mutations);
  commit.mockRestore();
  await reopen(table, path);
  const rows = mutations.filter((each) => each.kind === "delete" || each.value.length > 0).map(({ key }) => toHex(key));
  const refusal =
    status >= 300
      ? `${status} ${error}`
      : Object.values((data as { refused?: Record<string, string> })?.refused ?? {})[0];
  const isExcused = Object.values(NOT_WALKED).some((names) => names.test(route.name) || names.test(write.name));
  const hasSample = write.change !== undefined || Object.keys(body).length > 0;
  const mustRun = !isExcused && (hasSample || ["none", "access", "credential"].includes(effect.class ?? ""));
  // The pipeline gives each lease its origin.
  const needsOrigin = effect.class === "credential" && !route.definition.leased && !effect.withoutOrigin && !refusal;
  const faults = [
    refusal && mustRun && `did not run, and needs a sample in sample-changes.ts: ${refusal}`,
    !refusal && isExcused && "runs, but is listed as not walked",
    effect.class === "none" && rows.length > 0 && "changes a row",
    needsOrigin && !mutations.some((each) => textOf(table, each).includes(`${own?.accessor}`)) && "stores no origin",
  ];
  return { rows, faults: faults.flatMap((fault) => (fault ? `${write.name} ${fault}` : [])) };
}

/** Decrypts a row of a mount, of a token or of a join token. */
function textOf({ node }: RouteTable, mutation: Mutation): string {
  if (mutation.kind === "delete") return "";
  const { barrier } = node.services.dependencies;
  const purpose = { [KEY_KIND.token]: "token", [KEY_KIND.joinToken]: "join-origin" }[mutation.key[0] ?? 0];
  try {
    const row = mutation as Row & typeof mutation;
    return Buffer.from(
      purpose ? barrier.openValue(row.key, purpose, row) : barrier.openNamed(row.key, row).value,
    ).toString();
  } catch {
    return "";
  }
}

/** True if a write of access says which object's gates it meets, or that it is such an object itself. */
function namesObject({ route, operation }: Write, all: readonly Write[]): boolean {
  const { definition } = route;
  const { class: kind, sameAs, partOf, also, withoutObject, ...rest } = effectOf(definition, operation);
  if ((kind !== "access" && kind !== "credential") || capturesOf(route).length > 0) return true;
  const isNamed = all.some((other) => effectOf(other.route.definition, other.operation).also === definition.pattern);
  return isNamed || "touches" in rest || (definition.object ?? sameAs ?? partOf ?? also ?? withoutObject) !== undefined;
}

/** Returns the paths whose gates a write meets. */
function declaredPaths({ node }: RouteTable, { operation, path, body }: Write): Promise<readonly string[]> {
  const { services, core } = node;
  return requestCommands(node.store, ROOT_NAMESPACE, { deadlineMs: Number.POSITIVE_INFINITY, pacer: UNPACED }).read(
    (tx) => {
      const target = targetOf(core.systems, services.mounts.table(tx, "read"), path);
      const fields = isWrite(operation) ? parseJson(utf8(JSON.stringify(body))).object() : undefined;
      const scope = { services, systems: core.systems, tx, home: ROOT_NAMESPACE };
      const request = { body: fields, query: new Map() };
      try {
        const found = target && effectPathsOf(scope, { namespace: ROOT_NAMESPACE, target, operation, request });
        return [path, ...(found ?? []).map((each) => each.path)];
      } catch {
        return [path];
      }
    },
  );
}

async function reopen(table: RouteTable, path: string): Promise<void> {
  if (path === "sys/seal" && (await table.send("read", "sys/mounts")).status === 503) await table.node.unseal();
}

function overlap(some: readonly string[], others: readonly string[]): boolean {
  const matches = (a: string, b: string): boolean => matchesPattern(parsePattern(a), b);
  return some.some((a) => others.some((b) => matches(a, b) || matches(b, a)));
}

it("the catalogue finds the route of each path as the server does", () => {
  for (const backend of CATALOGUE) {
    for (const route of backend.routes) expect(routeOf(backend, route.pattern.replace(/[:*]/g, "x"))).toBe(route);
  }
});

const REVOKED = { revocation_time: "2020-01-01T00:00:00Z" };

it.each([
  ["delete", "ssh/config/ca", "delete", "ssh/issuer/next", {}],
  ["update", "transit/restore/cards", "delete", "transit/keys/cards", { force: true }],
  ["update", "transit/restore", "delete", "transit/keys/cards", { force: true, name: "other" }],
  ["update", "pki/certs/import", "update", "pki/revoke", { ...REVOKED, serial_number: "01" }],
  ["update", "pki/certs/import", "update", "pki/issuer/next/revoke", { ...REVOKED, certificate: "PEM" }],
] as const)("%s of %s waits at a gate on %s of %s", async (operation, path, capability, gated, body) => {
  const table = await RouteTable.open(`${path.split("/")[0]}/`);
  const gate = GATE.replace("identity", `controlled_capabilities = ["${capability}"] identity`);
  const policy = `path "*" { ${ALL} } path "${gated}" { ${ALL} ${gate} }`;
  await table.call("update", "sys/policies/acl/requester", { policy });
  await table.call("update", "sys/auth/walk", { type: "userpass" });
  await table.call("update", "auth/walk/users/ada", { password: "p", token_policies: "requester" });
  const login = await table.node.call("update", "auth/walk/login/ada", { token: null, body: { password: "p" } });
  const result = await table.call(operation, path, body, authOf(login).token);
  await table.close();
  expect(result).toHaveProperty("warnings.0", expect.stringMatching(/^This request has not run/));
});

describe.each(MOUNT_PATHS)("the writes below %s", (mount) => {
  it("change no row if their effect is none, and share a gate with each route that changes the same row", async () => {
    const table = await RouteTable.open(mount);
    const writers = new Map<string, { name: string; paths: readonly string[] }[]>();
    const faults = new Set<string>();
    const writes = writesOf(table, mount);
    for (const planned of writes) {
      if (!namesObject(planned, writes)) faults.add(`${planned.name} names no object`);
      const write = await prepared(table, planned);
      const effect = effectOf(write.route.definition, write.operation);
      const paths = await declaredPaths(table, write);
      const { rows, faults: own } = await outcomeOf(table, write);
      for (const fault of own) faults.add(fault);
      if (effect.sharesRows !== undefined) continue;
      for (const row of rows) {
        const others = writers.get(row) ?? [];
        for (const other of others.filter((each) => !overlap(each.paths, paths)))
          faults.add(`${write.name} shares a row with ${other.name}, but no gate`);
        writers.set(row, [...others, { name: write.name, paths }]);
      }
    }
    await table.close();
    expect([...faults]).toEqual([]);
  });

  it("run after their approval, or are refused before an approver is asked", async () => {
    const table = await RouteTable.open(mount);
    const { node } = table;
    const logIn = async (user: string) =>
      authOf(await node.call("update", `auth/walk/login/${user}`, { token: null, body: { password: "p" } }));
    await table.call("update", "sys/auth/walk", { type: "userpass" });
    await table.call("update", "sys/policies/acl/approver", { policy: `path "sys/control-group/*" { ${ALL} }` });
    for (const user of ["requester", "approver"])
      await table.call("update", `auth/walk/users/${user}`, { password: "p", token_policies: [user] });
    const approver = await logIn("approver");
    await table.call("update", "identity/group/name/walk-approvers", { member_entity_ids: [approver.entityId] });
    const faults: string[] = [];
    let ran = 0;
    for (const write of writesOf(table, mount)) {
      const { token } = await logIn("requester");
      // The first token has nothing but the path, so a second check of the handler refuses it.
      for (const pattern of [write.path, "*"]) {
        await table.call("update", "sys/policies/acl/requester", { policy: `path "${pattern}" { ${ALL} ${GATE} }` });
        const result = await table.call(write.operation, write.path, write.body, token).catch(() => undefined);
        if (result?.kind !== "data" || !result.warnings?.[0]?.startsWith("This request has not run")) continue;
        const { accessor } = wrapOf(result);
        await table.call("update", "sys/control-group/authorize", { accessor }, approver.token);
        const { status, error } = await table.awaited(
          write.path,
          table.send("update", "sys/approvals/run", { accessor }, token),
        );
        await reopen(table, write.path);
        if (status === 403) faults.push(`${write.name} with ${pattern}: ${error}`);
        if (status >= 300) await table.send("update", "sys/approvals/withdraw", { accessor }, token);
        else ran++;
        if (status < 300 && effectOf(write.route.definition, write.operation).asksPolicies !== true) break;
      }
    }
    await table.close();
    expect(faults).toEqual([]);
    expect(ran).toBeGreaterThan(0);
  });
});
