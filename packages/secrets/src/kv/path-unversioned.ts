/** All other paths: tells clients of version 1 which path to use. */
import { definePath, type LogicalResponse, type Operation, type PathDefinition } from "@strongroom/logical";
import { TRASHED_VERSIONED } from "./trashed-secret.ts";

const COMMANDS: Readonly<Record<Operation, string>> = {
  read: "get",
  list: "list",
  create: "put",
  update: "put",
  patch: "patch",
  delete: "delete",
};

const ROOTS: ReadonlySet<string> = new Set(["data", "delete", "destroy", "metadata", "subkeys", "undelete"]);

/** A gate on the mount asks no approver for a path that does not exist. */
const effect = { class: "none", rehearses: true } as const;

export const pathUnversioned: PathDefinition = definePath({
  pattern: "*path",
  fallback: true,
  // The trash may have secrets that were deleted at this pattern before the mount had versions.
  trash: TRASHED_VERSIONED,
  effect,
  fields: { path: { type: "string", description: "Any path that is none of the others." } },
  operations: {
    read: { summary: "Not found.", effect, handler: (_c, request) => advise(request.path, "read") },
    list: { summary: "Not found.", effect, handler: (_c, request) => advise(request.path, "list") },
    update: { summary: "Not found.", handler: (_c, request) => advise(request.path, "update") },
    patch: { summary: "Not found.", handler: (_c, request) => advise(request.path, "patch") },
    delete: { summary: "Not found.", handler: (_c, request) => advise(request.path, "delete") },
  },
  takesArbitraryInput: true,
  synopsis: "Answers requests that are not for a versioned key-value store.",
  description: "Secrets of this store lie below data/, and everything about them below metadata/.",
});

function advise(path: string, operation: Operation): LogicalResponse {
  if (ROOTS.has(path)) {
    return {
      kind: "not-found",
      warnings: ["This path names no secret. List metadata/ to see the secrets of this mount."],
    };
  }
  return {
    kind: "not-found",
    warnings: [
      "Invalid path for a versioned K/V secrets engine. Values lie below data/, and lists below metadata/. " +
        `The command 'strongroom kv ${COMMANDS[operation]}' finds the path itself.`,
    ],
  };
}
