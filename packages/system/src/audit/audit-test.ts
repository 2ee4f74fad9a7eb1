/** `sys/audit-test`: tries the file of an audit device without enabling it, as the plan of an import does. */
import { dirname } from "node:path";
import { DeviceOptionError } from "@strongroom/audit";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid } from "@strongroom/logical";
import { asError } from "@strongroom/runtime";

export function auditTestPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "audit-test",
    access: "sudo",
    effect: "none",
    run: "effect",
    fields: { file_path: { type: "string", description: "The file_path of a device of the type file.", default: "" } },
    operations: {
      update: {
        summary: "Try whether this node can write audit records to a file.",
        async handler(_context, fields) {
          const path = fields.get("file_path");
          try {
            await dependencies.auditDevices.probe("file", { file_path: path });
          } catch (error) {
            throw error instanceof DeviceOptionError ? error : invalid(problemWith(path, asError(error)));
          }
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Try the file of an audit device.",
    description: "It enables no device and writes no record. A file that is missing is created empty.",
  });
}

function problemWith(path: string, error: Error): string {
  switch ("code" in error && error.code) {
    case "ENOENT":
      return `the folder of the audit file is missing: create ${dirname(path)} on each node, for the user that runs the node`;
    case "EACCES":
    case "EROFS":
      return `the node may not write ${path}: allow that to its user, and in ReadWritePaths of its service`;
    default:
      return `${error.message}: the node needs this path for a file of its own, so have a server on the same machine write elsewhere, and move its file away`;
  }
}
