/** The command `trash list`. */

import { fixedStart, readPath } from "@strongroom/runtime/typed-path";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { entryTable } from "./restore-text.ts";
import { Trash } from "./trash-access.ts";

export const trashList: Command = defineApiCommand({
  usage: "[options] [PATH]",
  description: `Lists what was deleted in this namespace and can be restored, the newest first. A token sees only what it may create. PATH is a KV secret, a folder or a path of the API, with all below it. + is one segment, and * the rest.

  strongroom trash list
  strongroom trash list sys/mounts/
  strongroom trash list -since=1h -by=terraform`,
  flags: {
    ...FORMAT_FLAG,
    since: { kind: "string", value: "TIME", help: "Only deletions from then on, such as 10m or 2026-01-02T15:04Z." },
    by: { kind: "string", value: "NAME", help: "Only deletions by this client, named as in `audit search`." },
  },
  paths: { PATH: "pattern" },
  async run(context, { readConnection, flags: { since, by }, format, positional: [typed] }) {
    const trash = new Trash(readConnection());
    const { path: asked, matches, description } = readPath(typed ?? "");
    const start = fixedStart(asked);
    const root = start === asked ? asked : start.slice(0, start.lastIndexOf("/") + 1);
    const named = root === "" ? undefined : await trash.named(root);
    const { namespace = "" } = named ?? {};
    const inFolder = root === "" || named?.folder ? named : await trash.named(root.replace(/\/?$/, "/"));
    const ids = new Set([...(named?.entries ?? []), ...(inFolder?.entries ?? [])].map(({ id }) => id));
    const entries = (await trash.list({ since, by }, namespace)).filter(({ id, path, other_paths: others }) => {
      // The entry of a KV secret has the path of its metadata, and a pattern is about its name.
      const name = path.replace("/metadata/", "/");
      if (ids.has(id)) return root === asked || matches(namespace + (inFolder?.folder?.hasVersions ? name : path));
      return [path, ...others, ...(root === "" ? [name] : [])].some((each) => matches(namespace + each));
    });
    const nothing = `No entry found. Searched: ${withoutControls(description)}. A token sees only what it may create.\n`;
    const table = (): string => (entries.length === 0 ? nothing : entryTable(entries));
    return print(context, format, { body: { data: { entries } }, table });
  },
});
