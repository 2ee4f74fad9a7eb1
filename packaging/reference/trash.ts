/** What the catalogue and the pages say about the deletions of a route. */
import type { RouteEntry } from "@strongroom/catalogue";
import { type PathDefinition, trashRuleOf } from "@strongroom/logical";

type Deletions = Pick<RouteEntry, "trash" | "withoutTrash">;

export function deletionsOfEngine(route: PathDefinition): Deletions {
  // A fallback deletes nothing, and only restores what an earlier route of its pattern has deleted.
  const rule = route.operations.delete && !route.fallback ? trashRuleOf(route, "delete") : undefined;
  if (rule === undefined) return deletionsOfSystem(route, {});
  return { trash: rule.except === undefined ? {} : { except: rule.except } };
}

export function deletionsOfSystem({ withoutTrash }: PathDefinition, declared: { readonly trash?: object }): Deletions {
  if (withoutTrash !== undefined) return { withoutTrash };
  return declared.trash === undefined ? {} : { trash: {} };
}

export function deletionNotes({ trash, withoutTrash }: Deletions): string[] {
  if (withoutTrash !== undefined) return [`A deletion does not go to the trash. ${withoutTrash}`];
  if (trash === undefined) return [];
  return ["A deletion goes to the trash.", ...(trash.except === undefined ? [] : [`${trash.except} That is final.`])];
}
