/** The credentials that the source does not hand out, each with the command that enters it here. */
import type { Copier } from "./copier.ts";
import type { ImportRun } from "./import-run.ts";
import { mountPathOf } from "./inventory.ts";
import { type Item, secretsOf, without } from "./kind.ts";
import { backendOfMount, unreadableIn } from "./mount-kinds.ts";
import { isSet, writeCommand } from "./settings.ts";

export interface Credential {
  /** The path at the destination. */
  readonly path: string;
  /** The object at the source. For settings that no read shows, it is their mount. */
  readonly item: Item;
  readonly command: string;
  /** The import has brought it from the snapshot. */
  readonly isMended: boolean;
}

const STATES = ["equal", "different", "failed"];
/** Vault shows a password that is a parameter of a connection string. A report must not. */
const INLINE_PASSWORD = /(?:password|pwd) ?= ?(?! ?['"]?\{\{)/i;

export function credentialsOf({ from, catalogue, gaps }: ImportRun, copier: Copier): readonly Credential[] {
  const credentials: Credential[] = [];
  const isMadeByHand = (item: Item) => item.kind.obstacle?.(item.body, item) && !gaps.mended.has(item.path);
  for (const item of from.items.values()) {
    const state = copier.results.get(item.path)?.state ?? "";
    const { kind, body } = item;
    if (!item.selected || !STATES.includes(state) || isMadeByHand(item)) continue;
    const here = copier.found(item) ?? item;
    const secrets = secretsOf(item);
    // An object that was refused may only lack its secrets, so its command has all settings.
    const isRefused = state === "failed";
    if (isRefused && secrets.length === 0) continue;
    const computed = [...(kind.computed ?? []), "id", "type", "namespace_id", "namespace_path"];
    const settings = kind.replacesAll || isRefused ? Object.entries(without(here.body, computed)) : [];
    const given = settings.filter(([, value]) => isSet(value) || value === false);
    const inline = given.flatMap(([name, value]) => (INLINE_PASSWORD.test(String(value)) ? name : []));
    const others = without(Object.fromEntries(given), inline);
    const command =
      kind.credential?.(body, here) ??
      (secrets.length > 0 ? writeCommand(here.path, others, [...secrets, ...inline]) : undefined);
    if (command !== undefined)
      credentials.push({ path: here.path, item, command, isMended: gaps.mended.has(item.path) });
    const backend = kind.stage === "mount" ? backendOfMount(catalogue, item) : undefined;
    for (const [route, fields] of backend ? unreadableIn(backend) : []) {
      const path = mountPathOf(item) + route;
      credentials.push({ path, item, command: writeCommand(path, {}, fields), isMended: gaps.mended.has(path) });
    }
  }
  return credentials;
}
