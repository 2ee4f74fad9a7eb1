/** Builds the npm package of the client library: bundled JavaScript for Node 20 and newer, and its types. */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { rolldown } from "rolldown";
import { copyDeclarations } from "./declarations.ts";
import { pack, readManifest, writeManifest } from "./npm-package.ts";
import { COMMON_OPTIONS } from "./rolldown-options.ts";
import { licenceTexts, packagesOf } from "./third-party.ts";

/** Creates the tarball in `release`. */
export async function clientPackage(root: string, release: string): Promise<void> {
  const source = join(root, "packages/client");
  const directory = join(release, "staging/client");
  const types = join(release, "staging/types");
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  // grpc-js loads this only for channelz and ORCA, which the client does not use. Parsing it would slow each start.
  const external = ["@grpc/proto-loader"];
  const build = await rolldown({ ...COMMON_OPTIONS, external, cwd: root, input: join(source, "src/index.ts") });
  const { output } = await build.write({ dir: directory, format: "esm", comments: false });
  await build.close();
  execFileSync("tsc", ["-p", join(root, "packaging/client.tsconfig.json"), "--outDir", types], { stdio: "inherit" });
  copyDeclarations(types, join(directory, "types"), "client/src/index.d.ts");
  const { name, version, license, type } = readManifest(source);
  writeManifest(directory, {
    name,
    version,
    description: "Client library of Strongroom, a distributed secrets server",
    license,
    type,
    engines: { node: ">=20" },
    exports: { ".": { types: "./types/client/src/index.d.ts", default: "./index.js" } },
  });
  copyFileSync(join(root, "LICENSE"), join(directory, "LICENSE"));
  copyFileSync(join(source, "README.md"), join(directory, "README.md"));
  const modules = output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : []));
  writeFileSync(join(directory, "THIRD-PARTY-LICENSES.txt"), licenceTexts(packagesOf(modules)));
  pack(directory, release);
}
