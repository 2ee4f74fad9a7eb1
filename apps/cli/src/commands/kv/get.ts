import {
  envLines,
  folderVariables,
  loadsCodeInShell,
  loadsCodeOnWindows,
  powerShellLines,
  shellLines,
  variablesOf,
} from "@strongroom/variables";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import { endpoint, holdsSecrets, type KvPath, kvPath, MOUNT_FLAG, nameOf } from "../../http/kv-path.ts";
import { readSecrets } from "../../http/kv-secret.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { FIELD_FLAG, FORMAT_FLAG, type Format, formatFrom } from "../../output/format.ts";
import { secretNotFound } from "../../output/not-found.ts";
import { display, keyValueTable, print, printKeys } from "../../output/output.ts";
import { printSecret } from "../../output/secret-output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

/** A format that prints the data as variables. */
interface Lines {
  readonly text: (variables: ReadonlyMap<string, string>) => string;
  readonly loadsCode: (name: string, value: string) => boolean;
  /** Returns the same text for all names of one variable. */
  readonly keyOf?: (name: string) => string;
}

interface Output {
  readonly flags: {
    readonly version: number | undefined;
    readonly field: string | undefined;
    readonly prefix: string | undefined;
    readonly "allow-variable": readonly string[];
  };
  readonly format: Format;
  readonly lines: Lines | undefined;
}

const LINES: ReadonlyMap<string, Lines> = new Map<string, Lines>([
  ["env", { text: envLines, loadsCode: loadsCodeInShell }],
  ["shell", { text: shellLines, loadsCode: loadsCodeInShell }],
  ["powershell", { text: powerShellLines, loadsCode: loadsCodeOnWindows, keyOf: (name) => name.toUpperCase() }],
]);

export const kvGet: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Reads a secret: its newest version, or the one given with -version.

-format=env prints the keys as lines for a .env file, -format=shell as export commands, and -format=powershell as assignments. For all secrets of a folder, end PATH with /. They refuse keys such as PATH or LD_PRELOAD, which make programs run other code. If you do not trust the authors of the secret, use -prefix or -field.

  strongroom kv get secret/app
  strongroom kv get -mount=secret -field=password -version=3 app
  strongroom kv get -keys secret/app
  strongroom kv get -format=env secret/shop/ > .env
  eval "$(strongroom kv get -format=shell secret/app)"
  strongroom kv get -format=powershell secret/app | Invoke-Expression`,
  flags: {
    format: {
      ...FORMAT_FLAG.format,
      values: [...FORMAT_FLAG.format.values, ...LINES.keys()],
      help: "Output format: table, json, yaml, raw, env, shell or powershell.",
    },
    ...FIELD_FLAG,
    ...MOUNT_FLAG,
    version: { kind: "integer", help: "Version to read.", default: "the newest" },
    keys: { kind: "switch", help: "List only the names of the keys, which a proposer may see too." },
    prefix: {
      kind: "string",
      value: "TEXT",
      help: "Text before the names of variables, for the formats env, shell and powershell.",
    },
    "allow-variable": {
      kind: "list",
      value: "NAME",
      help: "Print this variable although it can make programs run other code. May be given more than once.",
    },
  },
  async run(context, { flags, positional, readConnection }) {
    const lines = flags.field === undefined ? LINES.get(flags.format ?? "") : undefined;
    const format = lines === undefined ? formatFrom(context, flags.format) : "table";
    if (lines === undefined && (flags.prefix !== undefined || flags["allow-variable"].length > 0)) {
      throw new LocalError("-prefix and -allow-variable need -format=env, shell or powershell.");
    }
    const connection = readConnection();
    const api = new ServerApi(connection);
    const target = await kvPath(api, positional[0] ?? "", flags.mount);
    if (flags.keys) {
      if (lines !== undefined || flags.field !== undefined || connection.wrapTtl !== undefined)
        throw new LocalError("-keys does not go with -field, -wrap-ttl, or the formats env, shell and powershell.");
      const keys = await readKeys(api, target, flags.version);
      return printKeys(context, format, { data: { keys: format === "table" ? keys.map(withoutControls) : keys } });
    }
    if (lines !== undefined && positional[0]?.endsWith("/") && (await holdsSecrets(api, target))) {
      if ((flags.version ?? connection.wrapTtl ?? connection.preview) !== undefined)
        throw new LocalError("-version, -wrap-ttl and the -output options need one secret, not a folder.");
      const folder = { ...target, name: target.name.replace(/(?<=[^/])$/, "/") };
      return printLines(
        context,
        lines,
        folderVariables(await readSecrets(api, folder), { ...flags, keyOf: lines.keyOf }),
        flags,
      );
    }
    return (target.versioned ? printVersioned : printPlain)(context, api, target, { flags, format, lines });
  },
});

async function printPlain(
  context: Context,
  api: ServerApi,
  target: KvPath,
  { flags, format, lines }: Output,
): Promise<number> {
  const path = endpoint(target, "data");
  if (flags.version !== undefined)
    throw new LocalError(`The secrets of ${target.mount} are not versioned, so -version does not apply.`);
  const plain = await api.call({ method: "GET", path }, [404]);
  if (plain.status === 404) throw await secretNotFound(api, target, plain);
  const body = plain.json ?? {};
  if (body.wrap_info != null) return printSecret(context, format, body, flags.field);
  if (lines !== undefined)
    return printLines(context, lines, variablesOf(body.data ?? {}, { ...flags, keyOf: lines.keyOf }), flags);
  const table = () => dataText(body.data ?? {});
  return print(context, format, { body, table }, flags.field);
}

async function printVersioned(
  context: Context,
  api: ServerApi,
  target: KvPath,
  { flags, format, lines }: Output,
): Promise<number> {
  const path = endpoint(target, "data");
  const query = flags.version === undefined ? {} : { version: String(flags.version) };
  const response = await api.call({ method: "GET", path, query }, [404]);
  const body = response.json ?? {};
  if (body.wrap_info != null) return printSecret(context, format, body, flags.field);
  const data = body.data?.["data"] as Record<string, unknown> | null | undefined;
  const metadata = body.data?.["metadata"] as Record<string, unknown> | undefined;
  if (response.status === 404 && metadata === undefined) throw await secretNotFound(api, target, response);
  if (data == null && (flags.field !== undefined || lines !== undefined))
    throw new RemoteError(`No data found at ${nameOf(target)}`, 404);
  if (lines !== undefined)
    return printLines(context, lines, variablesOf(data ?? {}, { ...flags, keyOf: lines.keyOf }), flags);
  // The response for a deleted version contains its metadata.
  const table = () =>
    `== Secret Path ==\n${nameOf(target)}\n\n====== Metadata ======\n${keyValueTable(metadata ?? {})}${data == null ? "" : `\n${dataText(data)}`}`;
  return print(context, format, { body, fields: data ?? {}, table }, flags.field);
}

/** Reads no value, so the client does not count as one that knows them. */
async function readKeys(api: ServerApi, target: KvPath, version: number | undefined): Promise<readonly string[]> {
  if (!target.versioned)
    throw new LocalError(`The secrets of ${target.mount} are not versioned, so -keys does not apply.`);
  const query = { depth: "1", ...(version !== undefined && { version: String(version) }) };
  const response = await api.call({ method: "GET", path: endpoint(target, "subkeys"), query }, [404]);
  if (response.status === 404) throw await secretNotFound(api, target, response);
  return Object.keys(response.json?.data?.["subkeys"] ?? {}).sort();
}

/** Shows stored values unchanged, even if a key looks like the name of a duration. */
function dataText(data: Readonly<Record<string, unknown>>): string {
  return `====== Data ======\n${keyValueTable(data, (_name, value) => display(value))}`;
}

function printLines(
  context: Context,
  lines: Lines,
  variables: ReadonlyMap<string, string>,
  { "allow-variable": allowed }: { readonly "allow-variable": readonly string[] },
): number {
  for (const [name, value] of variables) {
    if (!lines.loadsCode(name, value) || allowed.includes(name)) continue;
    throw new LocalError(
      `The secret has a key for ${name}, which can make programs run other code. Use -prefix, or accept it with -allow-variable=${name}.`,
    );
  }
  context.terminal.out(lines.text(variables));
  return EXIT.ok;
}
