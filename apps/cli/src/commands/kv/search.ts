import { scan } from "@strongroom/client/commands";
import { nameMatcher, readPath } from "@strongroom/runtime/typed-path";
import { type FoundKeys, findKeys } from "@strongroom/workflows/key-search";
import { LocalError } from "../../errors.ts";
import { endpoint, type KvPath, kvPath } from "../../http/kv-path.ts";
import { kvSelection } from "../../http/kv-selection.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { escapedTable, print, printKeys } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { explained, folderAt, warn } from "../common/shared-folder.ts";

export const kvSearch: Command = defineApiCommand({
  usage: "[options] TEXT [PATH…]",
  description: `Lists the secrets whose path contains TEXT, in upper or lower case. In TEXT, "*" stands for any characters, "?" for one, and "+" for one segment. PATH is a folder, or a pattern in which + is one segment and * the rest. Without PATH it searches all KV engines. Folders that the token may not list are left out with a warning.

  strongroom kv search database
  strongroom kv search -keys STRIPE_KEY
  strongroom kv search 'prod*db' secret/team/`,
  flags: {
    ...FORMAT_FLAG,
    keys: {
      kind: "switch",
      help: "Look for TEXT in the names of keys, among the secrets whose keys the token may see.",
    },
  },
  positional: { min: 1, max: 64 },
  paths: { PATH: "pattern" },
  async run(context, { connect, flags, format, positional }) {
    const [text = "", ...paths] = positional;
    if (text === "") throw new LocalError("Give the text to search for.");
    const api = connect({ isBulk: true });
    const selections = paths.map(kvSelection);
    const places =
      paths.length === 0
        ? await engines(api)
        : await Promise.all(selections.map(({ root }) => kvPath(api, root, undefined)));
    const found = new Map<string, readonly string[]>();
    const denied: string[] = [];
    let unseen = 0;
    for (const [index, place] of places.entries()) {
      const folder = { ...place, name: place.name === "" || place.name.endsWith("/") ? place.name : `${place.name}/` };
      const part = await (flags.keys ? byKey : byPath)(api, folder, text);
      for (const { path, keys } of part.secrets) if (selections[index]?.selects(path) ?? true) found.set(path, keys);
      denied.push(...part.unlisted);
      unseen += part.unseen;
    }
    warn(context, gapsOf(denied, unseen));
    const keys = [...found.keys()].sort();
    if (keys.length === 0 && format === "table") {
      const searched = paths.map((path) => readPath(path).description).join(", ") || "all KV engines";
      context.terminal.error(
        `No ${flags.keys ? "key" : "name"} contains ${withoutControls(`${JSON.stringify(text)}. Searched: ${searched}`)}.\n`,
      );
    }
    if (!flags.keys || format === "raw") return printKeys(context, format, { data: { keys } });
    const secrets = keys.map((path) => ({ path, keys: found.get(path) ?? [] }));
    const rows = secrets.map((each) => [each.path, each.keys.join(", ")]);
    return print(context, format, { body: { data: { secrets } }, table: () => escapedTable(["Secret", "Keys"], rows) });
  },
});

function gapsOf(denied: readonly string[], unseen: number): readonly string[] {
  const more = denied.length > 5 ? ` and ${denied.length - 5} other folders` : "";
  return [
    ...(denied.length > 0 ? [`This token may not list ${denied.slice(0, 5).join(", ")}${more}.`] : []),
    ...(unseen > 0 ? [`This token may not see the keys of ${unseen} ${unseen === 1 ? "secret" : "secrets"}.`] : []),
  ];
}

async function byPath(api: ServerApi, folder: KvPath, text: string): Promise<FoundKeys> {
  const { body, denied } = await scan(api, endpoint(folder, "metadata"), { skipDenied: true });
  const whole = (name: string): string => folder.mount + folder.name + name;
  const paths = ((body.data?.["keys"] ?? []) as readonly string[]).map(whole).filter(pathMatcher(text));
  return { secrets: paths.map((path) => ({ path, keys: [] })), unlisted: denied.map(whole), unseen: 0 };
}

/** Returns the test of a path for `text`, in which a segment `+` stands for any segment. */
function pathMatcher(text: string): (path: string) => boolean {
  const contains = nameMatcher(text);
  const isPattern = text.split("/").includes("+");
  const patterns = isPattern ? [text, `*/${text}`].map((each) => readPath(each.toLowerCase())) : [];
  return (path) => contains(path) || patterns.some(({ matches }) => matches(path.toLowerCase()));
}

async function byKey(server: ServerApi, place: KvPath, text: string): Promise<FoundKeys> {
  const { api, folder, below } = await folderAt(server, place);
  const { secrets, unlisted, unseen } = await explained(findKeys(api, { folder: folder.path, text }));
  return {
    secrets: secrets.map(({ path, keys }) => ({ path: below + path, keys })),
    unlisted: unlisted.map((path) => below + path),
    unseen,
  };
}

async function engines(api: ServerApi): Promise<readonly KvPath[]> {
  const { json } = await api.call({ method: "GET", path: "sys/internal/ui/mounts", preflight: true });
  const mounts = (json?.data?.["secret"] ?? {}) as Readonly<
    Record<string, { readonly type: string; readonly options?: { readonly version?: string } | null }>
  >;
  return Object.entries(mounts)
    .filter(([, { type }]) => type === "kv" || type === "generic")
    .map(([mount, { options }]) => ({ mount, name: "", versioned: options?.version === "2" }));
}
