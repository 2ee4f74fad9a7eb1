/** Finds secrets by the name of a key. The server does that for each folder at which the token can begin to list. */
import { type FoundKeys, findKeys, joinedKeys } from "@strongroom/workflows/key-search";
import type { UseQueryResult } from "@tanstack/react-query";
import { type Mount, useMounts } from "../api/node.ts";
import { useFound } from "../api/pages.ts";
import { type Rules, useRules } from "../api/rules.ts";
import { api } from "../api/workflows.ts";
import { prefixOf } from "./secrets.ts";

export function useFoundKeys(typed: string, isWanted: boolean): UseQueryResult<FoundKeys> {
  const { data: mounts } = useMounts();
  const rules = useRules();
  const folders = (mounts?.stores ?? [])
    .filter(({ type }) => !type.endsWith("cubbyhole"))
    .flatMap((mount) => topFolders(mount, rules, ""));
  return useFound(
    ["search", "keys", folders],
    async ({ text }) => joinedKeys(await Promise.all(folders.map((folder) => findKeys(api, { folder, text })))),
    { text: typed, enabled: isWanted && typed.trim() !== "", keepsLast: false },
  );
}

function topFolders(mount: Mount, rules: Rules, folder: string): readonly string[] {
  const listed = prefixOf(mount, "metadata") + folder;
  if (rules.may(listed, "list")) return [mount.path + folder];
  const below = rules.namesBelow(listed).filter((name) => name.endsWith("/"));
  return below.flatMap((name) => topFolders(mount, rules, folder + name));
}
