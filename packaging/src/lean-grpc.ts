/** Leaves out modules that grpc-js needs only for features that a bundle does not use. They would slow each start. */
import type { Plugin } from "rolldown";

const EMPTY = "\0strongroom:empty";
/** For channelz and ORCA, whose `.proto` files no bundle has. */
const PROTO_LOADER = "@grpc/proto-loader";

export function leanGrpc(alsoUnused: readonly string[] = []): Plugin {
  const unused = new Set([PROTO_LOADER, ...alsoUnused]);
  return {
    name: "lean-grpc",
    resolveId: (specifier, importer) =>
      unused.has(specifier) && importer?.includes("/@grpc/grpc-js/") ? EMPTY : undefined,
    load: (id) => (id === EMPTY ? "module.exports = {};" : undefined),
  };
}
