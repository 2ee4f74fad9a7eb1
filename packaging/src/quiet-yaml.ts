/** Removes the debugging switches of the YAML library. They would print secrets, and each token looks them up. */
import type { Plugin } from "rolldown";

export function quietYaml(): Plugin {
  return {
    name: "quiet-yaml",
    transform: {
      filter: { id: /\/node_modules\/yaml\/dist\/(?:parse\/parser|compose\/composer)\.js$/ },
      handler: (code) => code.replace(/node_process\.env\.LOG_(?:TOKENS|STREAM)/, "false"),
    },
  };
}
