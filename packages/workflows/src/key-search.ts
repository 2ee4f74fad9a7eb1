/** Finds secrets by the name of a key, for the command and the console. */
import { type Api, write } from "./api.ts";

export interface FoundKeys {
  /** The paths have their mounts. */
  readonly secrets: readonly { readonly path: string; readonly keys: readonly string[] }[];
  /** The folders that the token may not list. */
  readonly unlisted: readonly string[];
  /** The number of secrets whose keys the token may not see. */
  readonly unseen: number;
}

/** Searches a folder and its subfolders, page by page. Throws `SharingError` if the server has no such search. */
export async function findKeys(
  api: Api,
  question: { readonly folder: string; readonly text: string },
): Promise<FoundKeys> {
  const pages: FoundKeys[] = [];
  let after = "";
  do {
    const { data } = await write<FoundKeys & { next: string }>(api, "sys/key-search", { ...question, after });
    if (data !== undefined) pages.push(data);
    after = data?.next ?? "";
  } while (after !== "");
  return joinedKeys(pages);
}

export function joinedKeys(all: readonly FoundKeys[]): FoundKeys {
  return {
    secrets: all.flatMap(({ secrets }) => secrets),
    unlisted: all.flatMap(({ unlisted }) => unlisted),
    unseen: all.reduce((sum, { unseen }) => sum + unseen, 0),
  };
}
