/** The client library's types, as an application's compiler sees them. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { ERROR_CODES } from "@strongroom/api/testing";
import { expect, it, onTestFinished } from "vitest";

const root = resolve(import.meta.dirname, "../../..");
const PAGES = ["docs/guides/clients/client.md", "packages/client/README.md", "packages/client/src/services/kv.ts"];

/** What the examples take from the application around them. */
const APPLICATION = `
declare const client: import("@strongroom/client").StrongroomClient;
declare const kv: import("@strongroom/client").Kv;
declare const publicKey: string, roleId: string, secretId: string, signal: AbortSignal;
declare function reconnect(data: unknown): Promise<void>;
declare const pg: typeof import("pg");
declare function apply(path: string, data: unknown): void;
declare function remove(path: string): void;
declare function readEverything(): Promise<void>;
`;

const CODES = `
import { CallError, type CallErrorCode } from "@strongroom/client";
const sentByTheServer: CallErrorCode[] = ${JSON.stringify(ERROR_CODES)};
const error = new CallError("", { code: String(1), address: "", grpcStatus: 0 });
const text: string = error.code;
// @ts-expect-error The code is misspelt.
if (error.code === "permision_denied") throw error;
`;

it("compile the documented examples under tsc --strict, and know each of the server's error codes", () => {
  const examples = PAGES.flatMap((page) => {
    const text = readFileSync(join(root, page), "utf8").replace(/^ {3}\* ?/gm, "");
    return [...text.matchAll(/^```[jt]s\n(.*?)^```$/gms)].map(([, code]) => `${code}export {};\n`);
  });
  expect(examples.length).toBeGreaterThan(10);
  // Inside the repository, the compiler finds the package.
  mkdirSync(join(root, "dist"), { recursive: true });
  const folder = mkdtempSync(join(root, "dist/client-types-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "application.d.ts"), APPLICATION);
  for (const [i, code] of [...examples, CODES].entries()) writeFileSync(join(folder, `example-${i}.mts`), code);
  const compilerOptions = {
    strict: true,
    noEmit: true,
    module: "nodenext",
    target: "esnext",
    types: ["node"],
    customConditions: ["source"],
    allowImportingTsExtensions: true,
    skipLibCheck: true,
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  const { status, stdout } = spawnSync(join(root, "node_modules/.bin/tsc"), ["-p", folder], { encoding: "utf8" });
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
}, 120_000);
