import { scan } from "@strongroom/client/commands";
import { readPath } from "@strongroom/runtime/typed-path";
import { LocalError } from "../../errors.ts";
import { endpoint, type KvPath, kvPath } from "../../http/kv-path.ts";
import { kvSelection } from "../../http/kv-selection.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { printKeys } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const kvSearch: Command = defineApiCommand({
  usage: "[options] TEXT [PATH…]",
  description: `Lists the secrets whose path contains TEXT, in upper or lower case. In TEXT, "*" stands for any characters, "?" for one, and "+" for one segment. PATH is a folder, or a pattern in which + is one segment and * the rest. Without PATH it searches all KV engines. Folders that the token may not list are left out with a warning.

  strongroom kv search database
  strongroom kv search 'prod*db' secret/team/`,
  flags: FORMAT_FLAG,
  positional: { min: 1, max: 64 },
  paths: { PATH: "pattern" },
  async run(context, { connect, format, positional }) {
    const [text = "", ...paths] = positional;
    if (text === "") throw new LocalError("Give the text to search for.");
    const api = connect();
    const selections = paths.map(kvSelection);
    const places =
      paths.length === 0
        ? await engines(api)
        : await Promise.all(selections.map(({ root }) => kvPath(api, root, undefined)));
    const pieces = text
      .toLowerCase()
      .split("*")
      .map((piece) => Array.from(piece));
    const found = new Set<string>();
    const denied: string[] = [];
    for (const [index, place] of places.entries()) {
      const folder = place.name === "" || place.name.endsWith("/") ? place.name : `${place.name}/`;
      const { body, denied: unlisted } = await scan(api, endpoint({ ...place, name: folder }, "metadata"), {
        skipDenied: true,
      });
      const start = `${place.mount}${folder}`;
      for (const name of (body.data?.["keys"] ?? []) as readonly string[])
        if (selections[index]?.selects(start + name) ?? true) found.add(start + name);
      denied.push(...unlisted.map((name) => start + name));
    }
    if (denied.length > 0) {
      context.terminal.error(
        `WARNING! This token may not list ${denied.slice(0, 5).join(", ")}${denied.length > 5 ? ` and ${denied.length - 5} other folders` : ""}.\n`,
      );
    }
    const isPattern = text.split("/").includes("+");
    const patterns = isPattern ? [text, `*/${text}`].map((each) => readPath(each.toLowerCase())) : [];
    const fits = (path: string): boolean => patterns.some(({ matches }) => matches(path.toLowerCase()));
    const keys = [...found].filter((path) => contains(path, pieces) || fits(path)).sort();
    if (keys.length === 0 && format === "table") {
      const searched = paths.map((path) => readPath(path).description).join(", ") || "all KV engines";
      context.terminal.error(
        `No name contains ${withoutControls(`${JSON.stringify(text)}. Searched: ${searched}`)}.\n`,
      );
    }
    return printKeys(context, format, { data: { keys } });
  },
});

/** True if the pieces occur in `path` in their order, in any case. A `?` in a piece stands for any character. */
function contains(path: string, pieces: readonly (readonly string[])[]): boolean {
  const characters = Array.from(path.toLowerCase());
  let at = 0;
  for (const piece of pieces) {
    const fits = (): boolean => piece.every((wanted, i) => wanted === "?" || wanted === characters[at + i]);
    while (at + piece.length <= characters.length && !fits()) at++;
    at += piece.length;
  }
  return at <= characters.length;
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
