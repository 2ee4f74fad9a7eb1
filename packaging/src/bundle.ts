/** Bundles the sources into `lib`, the code of the npm package `strongroom` and of everything that is built from it. */
import { execFileSync } from "node:child_process";
import { cpSync, globSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type OutputChunk, rolldown } from "rolldown";
import { SYSTEMS } from "./archive.ts";
import { buildConsole } from "./console.ts";
import { directBuiltins } from "./direct-builtins.ts";
import { leanGrpc } from "./lean-grpc.ts";
import { keptLevelBinding, writeReleasePack } from "./release-pack.ts";
import { COMMON_OPTIONS } from "./rolldown-options.ts";
import { licenceTexts, packagesOf, softwareBill } from "./third-party.ts";

const THREADS = "apps/server/src/threads";
const X509_LOADER = "packages/x509/src/library.ts";
const TOOLS = /\/node_modules\/(?:vite|vitest|rolldown)\//;
const LOADED_ON_USE = [
  {
    program: "node",
    entry: /\/(?:apps\/server\/src\/threads\/|commands\/server\.ts$)/,
    onUse: /\/node_modules\/pino\/|\/providers\/provider-api\.ts$|\/(?:aws\/|azure-|google-)credentials\.ts$/,
  },
  {
    program: "main thread",
    entry: /\/apps\/server\/src\/run-server\.ts$/,
    onUse: /\/node_modules\/classic-level\/|\/gen\/catalogue\.ts$|\/consumer\/audit-devices\.ts$/,
  },
  {
    program: "worker",
    entry: /\/threads\/worker-thread\.ts$|\/api\/src\/grpc\/server\.ts$/,
    onUse:
      /\/node_modules\/(?:@grpc|@bufbuild)\/|\/packages\/(?:auth|secrets)\/src\/(?!kv\/|cubbyhole\/)[^/]+\/backend\.ts$/,
  },
  { program: "command", entry: /\/apps\/cli\/src\/main\.ts$/, onUse: /\/node_modules\/yaml\/|\/gen\/catalogue\.ts$/ },
];

/**
 * Creates `lib` in the project at `root`. It has the folders of the sources, `bin` and `src/threads`, because the code finds
 * its threads, the launcher, the console and the manual by relative paths.
 */
export async function bundle(root: string, { withManual }: { readonly withManual: boolean }): Promise<void> {
  const directory = join(root, "lib");
  const threads = readdirSync(join(root, THREADS)).filter((name) => /(?<!\.test)\.ts$/.test(name));
  const build = await rolldown({
    ...COMMON_OPTIONS,
    plugins: [leanGrpc(), COMMON_OPTIONS.plugins, keptLevelBinding(), directBuiltins()],
    cwd: root,
    input: {
      "bin/strongroom": "apps/cli/bin/strongroom.js",
      // The X.509 writer requires this file from the folder of its own chunk, when it first writes.
      "src/chunks/schemas": "packages/x509/src/schemas.ts",
      ...backendEntries(root),
      ...Object.fromEntries(threads.map((name) => [`src/threads/${basename(name, ".ts")}`, join(THREADS, name)])),
    },
    preserveEntrySignatures: "allow-extension",
  });
  rmSync(directory, { recursive: true, force: true });
  const { output } = await build.write({
    dir: directory,
    format: "esm",
    entryFileNames: "[name].js",
    chunkFileNames: "src/chunks/[name]-[hash].js",
    // Each thread keeps the source that it runs in memory, and twice the bytes if one character is outside Latin-1.
    charset: "ascii",
    comments: false,
    // One file for what most commands share loads faster than twenty.
    codeSplitting: {
      groups: [
        {
          name: "command",
          test: /\/apps\/cli\/src\/(http(?!\/secret-names)|(?:in|out)put(?!\/yaml)|commands\/(?:[^/]+\/)+group\.ts$|[^/]+\.ts$)/,
        },
        {
          name: "system",
          test: /\/runtime\/src\/system\/(?:name|paths|files|private-files|temporary-directory|ignored-signals|windows-(?:access|library))\.ts$/,
        },
        // The bundler would put this module into the chunk of the client for providers, and every node would load that.
        { name: "json-members", test: /\/network\/src\/providers\/json-members\.ts$/ },
      ],
      includeDependenciesRecursively: false,
    },
  });
  await build.close();
  const loader = output.find((file) => file.type === "chunk" && file.moduleIds.includes(join(root, X509_LOADER)));
  if (!loader?.fileName.startsWith("src/chunks/")) throw new Error(`${X509_LOADER} is not next to its schemas`);
  checkLoadedOnUse(output.filter((file) => file.type === "chunk"));
  // LevelDB's native binding is loaded from a file.
  for (const binding of new Set(SYSTEMS.map((system) => system.binding))) {
    const prebuilds = join("prebuilds", binding);
    cpSync(join(root, "node_modules/classic-level", prebuilds), join(directory, "src/chunks", prebuilds), {
      recursive: true,
    });
  }
  execFileSync(process.execPath, [join(import.meta.dirname, "check-chunks.ts"), join(directory, "src/chunks")], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  const modules = output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : []));
  const tool = modules.find((id) => TOOLS.test(id));
  if (tool !== undefined) throw new Error(`${tool} belongs to a development tool, which must not be shipped`);
  modules.push(...(await buildConsole(root, join(directory, "console"))));
  if (withManual) modules.push(...(await (await import("./manual.ts")).copyManual(root, join(directory, "manual"))));
  writeReleasePack(directory);
  const packages = packagesOf(modules);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "THIRD-PARTY-LICENSES.txt"), licenceTexts(packages));
  writeFileSync(join(directory, "strongroom.cdx.json"), softwareBill(packages));
}

/** A worker requires one of these files for the first mount of its type, by the name that `apps/server/src/backends.ts` derives. */
function backendEntries(root: string): Record<string, string> {
  const entries = ["auth", "secrets"].flatMap((name) =>
    globSync(`packages/${name}/src/*/backend.ts`, { cwd: root })
      .sort()
      .map((file) => [`src/chunks/${name}-backend-${basename(dirname(file))}`, file]),
  );
  return Object.fromEntries(entries);
}

/** Throws if each node or each command would load large modules that few of them use. */
function checkLoadedOnUse(chunks: readonly OutputChunk[]): void {
  for (const { program, entry, onUse } of LOADED_ON_USE) {
    const loaded = new Set(chunks.filter(({ moduleIds }) => moduleIds.some((id) => entry.test(id))));
    for (const { imports } of loaded)
      for (const chunk of chunks) if (imports.includes(chunk.fileName)) loaded.add(chunk);
    const early = [...loaded].flatMap(({ moduleIds }) => moduleIds).find((id) => onUse.test(id));
    if (early !== undefined) throw new Error(`every ${program} loads ${early}, which must be loaded only on use`);
  }
}
