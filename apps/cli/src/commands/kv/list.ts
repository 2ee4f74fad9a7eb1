import { type Scan, scan } from "@strongroom/client/commands";
import { EXIT } from "../../errors.ts";
import { endpoint, kvPath, MOUNT_FLAG, nameOf } from "../../http/kv-path.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { listNotFound } from "../../output/not-found.ts";
import { printKeys } from "../../output/output.ts";
import { tree } from "../../output/tree.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const kvList: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Lists the secrets in a folder; names of subfolders end in "/". With -recursive or -tree it also lists those in subfolders, for which the token needs the "list" capability on each.

  strongroom kv list secret/
  strongroom kv list -mount=secret team/
  strongroom kv list -tree secret/`,
  flags: {
    ...FORMAT_FLAG,
    ...MOUNT_FLAG,
    recursive: { kind: "switch", help: "List the secrets of all subfolders." },
    tree: { kind: "switch", help: "Show the secrets of all subfolders as a tree." },
  },
  positional: { min: 0, max: 1 },
  paths: { PATH: "folder" },
  async run(context, { connect, flags, format, positional }) {
    const api = connect(flags.recursive || flags.tree ? { isBulk: true } : {});
    const folder = await kvPath(api, positional[0] ?? "", flags.mount);
    const path = endpoint(folder, "metadata");
    const { answer, body } = flags.recursive || flags.tree ? await scan(api, path) : await list(api, path);
    if (answer.status === 404) return listNotFound(context, format, nameOf(folder), answer);
    if (!flags.tree || format !== "table") return printKeys(context, format, body);
    context.terminal.out(tree((body.data?.["keys"] ?? []) as readonly string[]));
    return EXIT.ok;
  },
});

async function list(api: ServerApi, path: string): Promise<Pick<Scan, "answer" | "body">> {
  const answer = await api.call({ method: "LIST", path }, [404]);
  return { answer, body: answer.json ?? {} };
}
