/**
 * `sys/import-record-stamp`: a value that changes with the secrets of an object, which no read shows. With it, an import
 * tells its own placeholder or password from one that an operator has entered or a rotation has made here.
 */
import { createHash } from "node:crypto";
import {
  type CoreServices,
  defineSystemPath,
  type SystemContext,
  type SystemPath,
  targetOf,
} from "@strongroom/core/endpoint";
import { type InspectorServices, storedRows } from "@strongroom/core/pipeline";
import { invalid } from "@strongroom/logical";
import { toHex, utf8 } from "@strongroom/runtime";

type Services = InspectorServices & Pick<CoreServices, "identities">;

const STAMP_BYTES = 16;
/** All MFA methods share one row. */
const MFA_METHOD = /^identity\/mfa\/method\/\w+\/([^/]+)$/;

export function importStampPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "import-record-stamp",
    effect: "none",
    access: "sudo",
    fields: {
      path: { type: "string", description: "The path of the object, such as database/config/shop.", default: "" },
    },
    operations: {
      update: {
        summary: "Return the stamp of an object.",
        handler: async (context, fields) => {
          const parts = await partsOf(services, context, fields.get("path"));
          if (parts.length === 0) return { kind: "data", data: { stamp: "" } };
          const digest = parts.reduce((hash, part) => hash.update(part), createHash("sha256")).digest("hex");
          const stamp = services.tokens.store.hash(
            utf8(`stamp of ${context.namespace.id} ${fields.get("path")} ${digest}`),
          );
          return { kind: "data", data: { stamp: toHex(stamp.subarray(0, STAMP_BYTES)) } };
        },
      },
    },
    synopsis: "Tell whether the secrets of an object have changed.",
    description: "The stamp is a keyed hash, so it confirms no guess. It is empty if the object does not exist.",
  });
}

/** Throws `LogicalError` unless the path names an object of an engine, of an auth method, or an MFA method. */
async function partsOf(services: Services, context: SystemContext, path: string): Promise<readonly Uint8Array[]> {
  const { transaction: tx, nowMs, bearer } = context;
  const id = MFA_METHOD.exec(path)?.[1];
  if (id !== undefined) {
    const methods = Object.values(services.identities.mfa.settings(tx).methods);
    return methods.filter((method) => method.id === id).map((method) => utf8(JSON.stringify(method)));
  }
  const target = targetOf([], services.mounts.table(tx, "read"), path);
  if (target?.kind !== "engine" || target.match?.route.object === undefined) {
    throw invalid("path must name the settings or an object of a mount");
  }
  return storedRows({ services, tx, nowMs, bearer, request: { ...context.request, path }, target }, target);
}
