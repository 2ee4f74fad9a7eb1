import { parseExactly } from "@strongroom/json/exact";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../../errors.ts";
import { endpoint, kvPath, MOUNT_FLAG, nameOf } from "../../http/kv-path.ts";
import type { ApiBody, ServerApi } from "../../http/server-api.ts";
import { DATA_FLAGS, givenData } from "../../input/data-flags.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { keyValueTable, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

type Members = Readonly<Record<string, unknown>>;

interface Change {
  readonly data: Members;
  readonly removed: readonly string[];
  readonly cas: number | undefined;
}

const ABOUT_APPROVAL = ["approval_required", "no_approver", "protected_folder"];

export const kvPatch: Command = defineApiCommand({
  usage: "[options] PATH [K=V… | @FILE | -]",
  description: `Changes the given keys of a secret, and keeps the others.

If the token lacks the "patch" capability, this tool reads the secret, changes it and writes it back, unless another client has changed it meanwhile. -method=rw always works this way, and replaces a nested JSON object instead of merging into it.

  strongroom kv patch secret/app password=-
  strongroom kv patch -remove-data=old_password secret/app
  strongroom kv patch -cas=3 secret/app @changes.json`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ...DATA_FLAGS,
    ...MOUNT_FLAG,
    cas: { kind: "integer", help: "Write only if this is the current version (check-and-set)." },
    method: { kind: "string", help: "patch or rw.", default: "patch, then rw if the token may not patch" },
    "remove-data": { kind: "list", value: "NAME", help: "Key to remove. May be given more than once." },
  },
  positional: { min: 1, max: 1024 },
  async run(context, { connect, flags, format, positional }) {
    const [path = "", ...args] = positional;
    const { method, cas, "remove-data": removed } = flags;
    if (method !== undefined && method !== "patch" && method !== "rw")
      throw new LocalError('Invalid -method: use "patch" or "rw".');
    if (args.length + flags.ask.length === 0 && removed.length === 0)
      throw new LocalError("No data given. Give the keys to change, or -remove-data.");
    const data = parseExactly((await givenData(context, args, flags)) ?? "{}") as Members;
    const api = connect();
    const found = await kvPath(api, path, flags.mount, "versions");
    const target = endpoint(found, "data");
    const change = { data, removed, cas };
    const replaceMembers = (old: Members): Members => ({ ...old, ...data });
    const send =
      method === "rw" ? () => readAndWrite(api, target, change, replaceMembers) : () => merge(api, target, change);
    const body = await send().catch((error: unknown) => {
      if (!(error instanceof RemoteError)) throw error;
      if (error.status === 404 && error.refusal?.code !== "namespace_not_found")
        throw new RemoteError(
          `No value found at ${nameOf(found)}. Create it with: strongroom kv put ${nameOf(found)} KEY=VALUE`,
          404,
        );
      // A gate, a protection, a missing approver or an approver's refusal would stop the other way too.
      const isAboutApproval = ABOUT_APPROVAL.includes(error.refusal?.subcode ?? "");
      const isDenied = error.status === 403 && error.refusal !== undefined && !isAboutApproval;
      if (method !== undefined || !isDenied) throw error;
      context.terminal.error(
        'This token may not patch, so the secret is read and written back instead. To avoid this, grant the "patch" capability.\n',
      );
      return readAndWrite(api, target, change, (old) => patched(old, data));
    });
    const table = () =>
      `== Secret Path ==\n${nameOf(found)}\n\n======= Metadata =======\n${keyValueTable(body.data ?? {})}`;
    return print(context, format, { body, table }, flags.field);
  },
});

/** Lets the server merge the change, in one request (RFC 7396: null removes a member). */
async function merge(api: ServerApi, path: string, { data, removed, cas }: Change): Promise<ApiBody> {
  const patch = { ...data, ...Object.fromEntries(removed.map((name) => [name, null])) };
  const body = JSON.stringify({ data: patch, ...(cas === undefined ? {} : { options: { cas } }) });
  return (await api.call({ method: "PATCH", path, body })).json ?? {};
}

/** Fails if the secret was changed between the two requests, with or without -cas. */
async function readAndWrite(
  api: ServerApi,
  path: string,
  { removed, cas }: Change,
  changed: (old: Members) => Members | Promise<Members>,
): Promise<ApiBody> {
  const { json, status } = await api.call({ method: "GET", path, preflight: true }, [404]);
  const old = json?.data?.["data"] as Members | null | undefined;
  if (status === 404 || old == null) throw new RemoteError(`No value found at ${path}`, 404);
  const { version } = (json?.data?.["metadata"] ?? {}) as { readonly version?: number };
  const kept = Object.entries(await changed(old)).filter(([name]) => !removed.includes(name));
  return api.put(path, { data: Object.fromEntries(kept), options: { cas: cas ?? version } });
}

/** Applies a patch with the server's own code. */
async function patched(old: Members, patch: Members): Promise<Members> {
  const { mergePatch, parseJson } = await import("@strongroom/json");
  const nodeOf = (members: Members) => parseJson(utf8(JSON.stringify(members))).root;
  return parseExactly(fromUtf8(mergePatch(nodeOf(old), nodeOf(patch)))) as Members;
}
