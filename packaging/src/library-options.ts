/**
 * The options for the bundle of a library. An application may bundle it again, in either format. So it has no
 * `import.meta`, and its ES module has no `require`.
 */
import { builtinModules } from "node:module";
import type { InputOptions, Plugin } from "rolldown";
import { esmExternalRequirePlugin } from "rolldown/plugins";
import { COMMON_OPTIONS } from "./rolldown-options.ts";

const EMPTY = "\0strongroom:empty";
/** grpc-js needs these only for channelz, ORCA and proxies, which the client does not use. They would slow each start. */
const UNUSED_BY_GRPC = new Set(["@grpc/proto-loader", "http"]);

export function libraryOptions(format: "esm" | "cjs"): InputOptions {
  // `lazyHttp` resolves `node:http`.
  const builtins = builtinModules.flatMap((name) => (name === "http" ? [] : [name, `node:${name}`]));
  return {
    ...COMMON_OPTIONS,
    // Only channelz and ORCA read files by this name.
    transform: { define: { __dirname: '"."' } },
    plugins: [leanGrpc(), COMMON_OPTIONS.plugins, format === "esm" && esmExternalRequirePlugin({ external: builtins })],
  };
}

function leanGrpc(): Plugin {
  return {
    name: "lean-grpc",
    resolveId: (specifier, importer) =>
      UNUSED_BY_GRPC.has(specifier) && importer?.includes("/@grpc/grpc-js/") ? EMPTY : undefined,
    load: (id) => (id === EMPTY ? "module.exports = {};" : undefined),
  };
}
