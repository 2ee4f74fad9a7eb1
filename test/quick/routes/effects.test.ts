/** Compares what each write declares with what it does: the rows that it changes, and its way through a gate. */

import { CATALOGUE, routeOf } from "@strongroom/catalogue";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { effectPathsOf, targetOf } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import { effectOf, type Operation, parseJson } from "@strongroom/logical";
import { matchesPattern, parsePattern } from "@strongroom/policy";
import { toHex, utf8 } from "@strongroom/runtime";
import { UNPACED } from "@strongroom/storage";
import { authOf, wrapOf } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { isWrite, MOUNT_PATHS, pathOf, type Route, RouteTable } from "./route-table.ts";
import { SAMPLE_CHANGES } from "./samples.ts";

interface Write {
  readonly route: Route;
  readonly operation: Operation;
  readonly name: string;
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
}

const GATE = 'control_group = { factor "f" { identity { group_names = ["walk-approvers"] approvals = 1 } } }';
const ALL = 'capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"]';

let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
});
afterAll(() => restoreNetwork());

/** The writes that policies decide about. Deletions come last, those of parts before those of the whole. */
function writesOf(table: RouteTable, mount: string): readonly Write[] {
  const system = table.node.core.systems.find((each) => each.mount.path === mount);
  const routes = table.routes(mount).filter(({ definition }) => {
    const access = system?.declaration(definition).access ?? definition.access;
    return access !== "login" && access !== "open";
  });
  const of = (operation: Operation, some: readonly Route[]): Write[] =>
    some
      .filter(({ definition }) => definition.operations[operation] !== undefined)
      .map((route) => {
        const body = operation === "delete" ? {} : (SAMPLE_CHANGES[route.name] ?? route.sample);
        return { route, operation, name: `${operation} ${route.name}`, path: pathOf(route), body };
      });
  const longestFirst = routes.toSorted((a, b) => b.name.length - a.name.length);
  return [...of("update", routes), ...of("patch", routes), ...of("delete", longestFirst)];
}

/** Sends a write, and returns the keys of the rows that it has changed. Epochs are empty, and no object. */
async function rowsChangedBy(table: RouteTable, { operation, path, body }: Write): Promise<readonly string[]> {
  const commit = vi.spyOn(table.node.store, "commit");
  await table.awaited(path, table.send(operation, path, body));
  const mutations = commit.mock.calls.flatMap(([draft]) => draft.mutations);
  commit.mockRestore();
  await reopen(table, path);
  return mutations.filter((each) => each.kind === "delete" || each.value.length > 0).map(({ key }) => toHex(key));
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

describe.each(MOUNT_PATHS)("the writes below %s", (mount) => {
  it("change no row if their effect is none, and share a gate with each route that changes the same row", async () => {
    const table = await RouteTable.open(mount);
    const writers = new Map<string, { name: string; paths: readonly string[] }[]>();
    const faults = new Set<string>();
    // The root token must outlive the walk.
    for (const write of writesOf(table, mount).filter(({ path }) => path !== "auth/token/revoke-self")) {
      const effect = effectOf(write.route.definition, write.operation);
      const paths = await declaredPaths(table, write);
      const rows = await rowsChangedBy(table, write);
      if (effect.class === "none" && rows.length > 0) faults.add(`${write.name} changes a row`);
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
