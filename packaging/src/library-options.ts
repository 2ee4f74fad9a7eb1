/**
 * The options for the bundle of a library. An application may bundle it again, in either format. So it has no
 * `import.meta`, and its ES module has no `require`.
 */
import { builtinModules } from "node:module";
import type { InputOptions } from "rolldown";
import { esmExternalRequirePlugin } from "rolldown/plugins";
import { leanGrpc } from "./lean-grpc.ts";
import { COMMON_OPTIONS } from "./rolldown-options.ts";

/** grpc-js needs it only for proxies, which the client does not use. */
const UNUSED_BY_GRPC = ["http"];

export function libraryOptions(format: "esm" | "cjs"): InputOptions {
  // `lazyHttp` resolves `node:http`.
  const builtins = builtinModules.flatMap((name) => (name === "http" ? [] : [name, `node:${name}`]));
  return {
    ...COMMON_OPTIONS,
    // Only channelz and ORCA read files by this name.
    transform: { define: { __dirname: '"."' } },
    plugins: [
      leanGrpc(UNUSED_BY_GRPC),
      COMMON_OPTIONS.plugins,
      format === "esm" && esmExternalRequirePlugin({ external: builtins }),
    ],
  };
}
