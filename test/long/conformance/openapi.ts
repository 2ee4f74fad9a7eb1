/**
 * `npm run long -- openapi [AREA…]`: the share of OpenBao's operations that Strongroom has, by area. It starts both
 * servers, mounts everything that OpenBao has built in, and looks up each operation of OpenBao's OpenAPI description in
 * Strongroom's router. Named areas also list their missing operations, and fail the command if they have any.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DevServer } from "../../services/dev-process.ts";
import { type CoveredOperation, coveredOperations, raftFlags } from "./coverage.ts";

async function mountBuiltIns(bao: DevServer, own: DevServer): Promise<void> {
  const { auth, secret } = await bao.ask<{ auth: string[]; secret: string[] }>("GET", "sys/plugins/catalog");
  const mounts = [
    ...auth.map((type) => ({ type, table: "auth" })),
    ...[...secret, "kv-v2", "database"].map((type) => ({ type, table: "mounts" })),
  ];
  await bao.ask("DELETE", "sys/mounts/secret");
  for (const { type, table } of mounts) {
    await bao.ask("POST", `sys/${table}/${type}`, { type });
    // All operations of a type that Strongroom lacks count as missing.
    await own.ask("POST", `sys/${table}/${type}`, { type }).catch(() => undefined);
  }
}

function countLine(name: string, operations: readonly CoveredOperation[]): string {
  const covered = operations.filter(({ isCovered }) => isCovered).length;
  const percent = Math.floor((100 * covered) / operations.length);
  return `${name.padEnd(18)}${`${covered} of ${operations.length}`.padStart(12)}${String(percent).padStart(6)} %\n`;
}

/** Returns the exit code. */
function report(operations: readonly CoveredOperation[], names: readonly string[]): number {
  const areas = Map.groupBy(operations, ({ area }) => area);
  const unknown = names.find((name) => !areas.has(name));
  if (unknown !== undefined) {
    process.stderr.write(`unknown area ${unknown}; there are ${[...areas.keys()].join(", ")}\n`);
    return 2;
  }
  const missing = operations.filter(({ area, isCovered }) => !isCovered && names.includes(area));
  for (const [area, members] of areas) process.stdout.write(countLine(area, members));
  process.stdout.write(countLine("all", operations));
  for (const { operation, path } of missing) process.stdout.write(`missing: ${operation.padEnd(6)} ${path}\n`);
  return missing.length === 0 ? 0 : 1;
}

const home = mkdtempSync(join(tmpdir(), "strongroom-openapi-"));
let [bao, own]: (DevServer | undefined)[] = [];
try {
  bao = await DevServer.start(home, "OpenBao", { flags: await raftFlags(home) });
  own = await DevServer.start(home);
  await mountBuiltIns(bao, own);
  process.exitCode = report(await coveredOperations(bao, own), process.argv.slice(2));
} finally {
  await bao?.close();
  await own?.close();
  rmSync(home, { recursive: true, force: true });
}
