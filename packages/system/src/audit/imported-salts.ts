/** `sys/move/audit-salt`: the salts of an old server's audit devices (docs/formats/moved.md). No route returns them. */

import { createHmac } from "node:crypto";
import { SYSTEM_SCOPE } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalidField, JsonRow, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { devicePath } from "./audit.ts";

type Services = Pick<CoreServices, "namespaceKeys">;
type Salt = Readonly<Record<"device" | "salt", string>>;

const PATH = "core/imported-audit-salts";
const ROW = new JsonRow<{ readonly salts: readonly Salt[] }>("the imported audit salts", { version: 1 });
const MAX_SALTS = 256;
const MAX_SALT_LENGTH = 128;

export function importedSaltPath({ namespaceKeys }: Services): SystemPath {
  return defineSystemPath({
    pattern: "move/audit-salt",
    effect: "setting",
    access: "sudo",
    fields: {
      device: { type: "string", description: "The path of the audit device at the old server." },
      salt: { type: "string", secret: true, description: "Its salt.", default: "" },
    },
    operations: {
      update: {
        summary: "Keep the salt of an old server's audit device.",
        handler: ({ transaction }, fields) => {
          const [device, salt] = [devicePath(fields.get("device")), fields.get("salt")];
          if (salt === "" || salt.length > MAX_SALT_LENGTH)
            throw invalidField(`salt must have 1 to ${MAX_SALT_LENGTH} characters`);
          const view = namespaceKeys.view(transaction, SYSTEM_SCOPE);
          const salts = ROW.read(view, PATH)?.salts ?? [];
          if (salts.some((each) => each.device === device && each.salt === salt)) return { kind: "empty" };
          if (salts.length >= MAX_SALTS) throw refused(`the cluster has ${MAX_SALTS} imported salts already`);
          ROW.write(view, PATH, { salts: [...salts, { device, salt }] });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Keeps an old server's audit records searchable.",
    description: "`strongroom import -complete` calls it. No record of this cluster uses the salt.",
  });
}

/** Returns the HMACs that a value has in the records of the old devices with this path. */
export function importedHashes(
  { namespaceKeys }: Services,
  tx: Transaction,
  { device, input }: Readonly<Record<"device" | "input", string>>,
): string[] {
  return (ROW.read(namespaceKeys.view(tx, SYSTEM_SCOPE), PATH)?.salts ?? [])
    .filter((each) => each.device === device)
    .map(({ salt }) => `hmac-sha256:${createHmac("sha256", salt).update(input).digest("hex")}`);
}
