/** Builds the npm packages of the libraries: bundled JavaScript, as an ES module and in CommonJS, and its types. */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type OutputOptions, rolldown } from "rolldown";
import { copyDeclarations } from "./declarations.ts";
import { libraryOptions } from "./library-options.ts";
import { pack, readManifest, writeManifest } from "./npm-package.ts";
import { licenceTexts, packagesOf } from "./third-party.ts";

interface Library {
  /** The folder in `packages`. `packaging/WORKSPACE.tsconfig.json` builds its types. */
  readonly workspace: string;
  /** The module with the public names, without its extension. */
  readonly entry: string;
  readonly description: string;
}

export const CLIENT_LIBRARY: Library = {
  workspace: "client",
  entry: "src/index",
  description: "Client library of Strongroom, a distributed secrets server",
};

export const LIBRARIES: readonly Library[] = [
  CLIENT_LIBRARY,
  {
    workspace: "audit",
    entry: "src/auditor/index",
    description: "Reads, follows and verifies the audit files of Strongroom",
  },
];

/**
 * grpc-js is published with `a?.b()` compiled to `(_a = a) === null || _a === void 0 ? void 0 : _a.b()`. In a condition, the
 * minifier of webpack 5.114 drops that assignment. Compression turns the expression back into `?.`. Names and line breaks are
 * kept, so that stack traces stay readable.
 */
const MINIFY: NonNullable<OutputOptions["minify"]> = {
  compress: { target: "node26", keepNames: { function: true, class: true }, joinVars: false, sequences: false },
  mangle: false,
  codegen: { removeWhitespace: false },
};

/** Creates the tarball in `release`. */
export async function libraryPackage(root: string, release: string, library: Library): Promise<void> {
  const directory = join(release, "staging", library.workspace);
  await buildLibrary({ root, release, directory }, library);
  pack(directory, release);
}

/** Writes the files of the package into `directory`. */
export async function buildLibrary(
  { root, release, directory }: Readonly<Record<"root" | "release" | "directory", string>>,
  { workspace, entry, description }: Library,
): Promise<void> {
  const source = join(root, "packages", workspace);
  const types = join(release, "staging/types");
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const write = async (format: "esm" | "cjs", extension: string) => {
    await using build = await rolldown({ ...libraryOptions(format), cwd: root, input: join(source, `${entry}.ts`) });
    const names = { entryFileNames: `[name].${extension}`, chunkFileNames: `[name]-[hash].${extension}` };
    const interop = { polyfillRequire: false, dynamicImportInCjs: false };
    return await build.write({ dir: directory, format, comments: false, minify: MINIFY, ...names, ...interop });
  };
  const { output } = await write("esm", "js");
  await write("cjs", "cjs");
  execFileSync("tsc", ["-p", join(root, `packaging/${workspace}.tsconfig.json`), "--outDir", types], {
    stdio: "inherit",
  });
  copyDeclarations(types, join(directory, "types"), `${workspace}/${entry}.d.ts`);
  // ES modules and CommonJS can both import CommonJS declarations. TypeScript may refuse ES declarations in CommonJS.
  writeManifest(join(directory, "types"), { type: "commonjs" });
  const declarations = `./types/${workspace}/${entry}.d.ts`;
  const { name, version, license, type } = readManifest(source);
  writeManifest(directory, {
    name,
    version,
    description,
    license,
    type,
    engines: readManifest(root)["engines"],
    // For tools that do not read `exports`.
    main: "./index.cjs",
    types: declarations,
    exports: {
      // Node and bundlers that can require an ES module get it, so that a process loads only one copy of each class.
      ".": {
        types: declarations,
        "module-sync": "./index.js",
        module: "./index.js",
        require: "./index.cjs",
        default: "./index.js",
      },
    },
  });
  copyFileSync(join(root, "LICENSE"), join(directory, "LICENSE"));
  copyFileSync(join(source, "README.md"), join(directory, "README.md"));
  const modules = output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : []));
  writeFileSync(join(directory, "THIRD-PARTY-LICENSES.txt"), licenceTexts(packagesOf(modules)));
}
