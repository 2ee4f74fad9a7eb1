/**
 * Compares the declarations of the routes with the OpenAPI document of a running Vault. The document is only read, because
 * Vault's licence does not allow a copy of it here.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Backend, missingOperation, type Operation, type PathDefinition } from "@strongroom/logical";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { ownMember } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  type DescribedOperation,
  describedOperations,
  isSameEndpoint,
  raftFlags,
} from "../../long/conformance/coverage.ts";
import { MOUNT_PATHS, MOUNTS, RouteTable } from "../../quick/routes/route-table.ts";
import { VAULTS } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";

/** The pipeline takes these on every path. */
const OF_THE_PIPELINE = ["list", "read_snapshot_id", "recover_snapshot_id"];
/** A route of ACME reads these as one JWS. */
const OF_A_JWS = ["payload", "protected", "signature"];

const home = mkdtempSync(join(tmpdir(), "strongroom-fields-"));
const table = new RouteTable();
let vault: DevServer | undefined;
let operations: readonly DescribedOperation[];

beforeAll(async () => {
  vault = await DevServer.start(home, VAULTS[0], { flags: await raftFlags(home) });
  await vault.ask("DELETE", "sys/mounts/secret");
  for (const { type, category, name, options } of MOUNTS.filter((mount) => mount.type !== "cubbyhole"))
    await vault.ask("POST", `sys/${category === "auth" ? "auth" : "mounts"}/${name}`, { type, options });
  operations = await describedOperations(vault);
}, SERVICE_START_MS);

afterAll(async () => {
  await vault?.close();
  await table.close();
  rmSync(home, { recursive: true, force: true });
});

/** Returns what no declaration decides of an operation. `below` is Vault's pattern below the mount. */
function undecided(backend: Backend, below: string, { operation, fields }: DescribedOperation): string[] {
  // Vault writes the optional folder of a list as `role{path}`.
  const theirs = below.replace(/(?<=\w)\{/, "/{");
  const path = theirs.replaceAll(/\{\w+\}/g, "x");
  const route = backend.route(path)?.route;
  if (route?.operations[operation as Operation] === undefined || !serves(route, theirs))
    return missingOperation(backend, operation as Operation, path) ? [] : ["the operation"];
  const elsewhere = [...OF_THE_PIPELINE, ...(/(?:^|\/)acme\//.test(path) ? OF_A_JWS : [])];
  return Object.entries(fields).flatMap(([name, field]) => {
    const ours = ownMember(route.fields, name);
    if (ours === undefined) return elsewhere.includes(name) ? [] : [name];
    const passes = ["false", String(ours.default)].includes(String(field.default || false));
    return ours.lacking === "refused" && !passes ? [`the default of ${name}`] : [];
  });
}

/** A rest before a fixed word, as in `mounts/*path/tune`, may have any words. */
function serves({ pattern }: PathDefinition, theirs: string): boolean {
  return /\*\w+\//.test(pattern) || isSameEndpoint(`/${theirs}`, `/${pattern.replaceAll(/[:*](\w+)/g, "{$1}")}`);
}

describe(`beside ${VAULTS[0]}`, () => {
  it.each(MOUNT_PATHS)("each operation and field below %s works, or is declared as lacking", (mount) => {
    const backend = table.backend(mount);
    const own = operations.filter(({ path }) => path.startsWith(`/${mount}`));
    expect(own.length).toBeGreaterThan(0);
    const faults = own.flatMap((each) =>
      undecided(backend, each.path.slice(mount.length + 1), each).map(
        (what) => `${each.operation} ${each.path}: ${what}`,
      ),
    );
    expect(faults).toEqual([]);
  });

  it("Strongroom reports that version", async () => {
    const { data } = await table.send("read", "sys/seal-status");
    expect(`Vault ${(data as { version: string }).version}`).toBe(VAULTS[0]);
  });

  it("a field or an operation without a declaration is noticed", () => {
    const [backend, write] = [table.backend("pki/"), { path: "", operation: "update" }];
    const fields = { expiry: {}, new_limit: {}, unified_crl: { default: true } };
    expect(undecided(backend, "config/crl", { ...write, fields })).toEqual(["new_limit", "the default of unified_crl"]);
    expect(undecided(backend, "config/new", { ...write, fields })).toEqual(["the operation"]);
    expect(operations.flatMap((each) => Object.keys(each.fields)).length).toBeGreaterThan(2000);
  });
});
