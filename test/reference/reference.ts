import { commandsPage } from "./commands.ts";
import { Descriptions } from "./descriptions.ts";
import { errorsPage } from "./errors.ts";
import { httpPages } from "./http.ts";
import type { Page } from "./markdown.ts";

/** Returns all generated pages, and the names on them that have no description. */
export async function reference(): Promise<{ pages: readonly Page[]; missing: readonly string[] }> {
  const descriptions = new Descriptions();
  const pages = [...(await httpPages(descriptions)), await commandsPage(descriptions), errorsPage(descriptions)];
  return { pages, missing: descriptions.missing };
}
