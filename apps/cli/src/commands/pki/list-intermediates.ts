import { nodeClock } from "@strongroom/runtime/node";
import { LocalError } from "../../errors.ts";
import { apiPath } from "../../http/api-path.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";
import { issuersOf, readData, readIssuer, relationOf } from "../../pki/issuers.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

const ON_BY_DEFAULT = { kind: "string", value: "BOOL", values: ["true", "false"], default: "true" } as const;
/** The flags, with the member of the relation that each requires. */
const CRITERIA = [
  ["subject_match", "subject_match"],
  ["key_id_match", "key_id_match"],
  ["direct_sign", "signature_match"],
  ["indirect_sign", "trust_match"],
  ["path_match", "path_match"],
] as const;

export const pkiListIntermediates: Command = defineApiCommand({
  usage: "[options] PARENT [ISSUER | MOUNT]…",
  description: `Shows which issuers a parent has signed, by default among those of all PKI mounts.

  strongroom pki list-intermediates -use_names root/issuer/default`,
  flags: {
    ...FORMAT_FLAG,
    subject_match: { ...ON_BY_DEFAULT, help: "Require the parent's subject as the issuer name." },
    key_id_match: { ...ON_BY_DEFAULT, help: "Require the parent's key id as the authority key id." },
    direct_sign: { ...ON_BY_DEFAULT, help: "Require the parent's signature." },
    indirect_sign: { ...ON_BY_DEFAULT, help: "Require a chain of unexpired certificates to the parent." },
    path_match: { kind: "switch", help: "Require the parent in ca_chain." },
    use_names: { kind: "switch", help: "Show the names of issuers in place of their ids." },
  },
  positional: { min: 1, max: 1024 },
  async run(context, { connect, flags, format, positional }) {
    const required = CRITERIA.filter(([flag]) => isOn(flag, String(flags[flag] ?? true)));
    const api = connect();
    const [parentPath = "", ...given] = positional.map((typed) => apiPath(typed));
    const parent = await readIssuer(api, parentPath);
    const body: Record<string, boolean> = {};
    for (const path of given.length > 0 ? given : await pkiMounts(api)) {
      for (const child of path.includes("/issuer/") ? [await readIssuer(api, path)] : await issuersOf(api, path)) {
        const relation = await relationOf(parent, child, nodeClock.wallMs());
        const shown =
          flags.use_names && child.name !== ""
            ? child.path.slice(0, child.path.lastIndexOf("/") + 1) + child.name
            : child.path;
        body[shown] = required.every(([, member]) => relation[member]);
      }
    }
    const rows = Object.keys(body)
      .sort()
      .map((path) => [path, String(body[path])]);
    return print(context, format, { body, table: () => table(["intermediate", "match?"], rows) });
  },
});

function isOn(flag: string, value: string): boolean {
  if (value !== "true" && value !== "false") throw new LocalError(`Write -${flag}=true or -${flag}=false.`);
  return value === "true";
}

async function pkiMounts(api: ServerApi): Promise<string[]> {
  const mounts = (await readData(api, "sys/mounts")) as Record<string, { type: string }>;
  return Object.keys(mounts)
    .filter((path) => mounts[path]?.type === "pki")
    .map((path) => apiPath(path));
}
