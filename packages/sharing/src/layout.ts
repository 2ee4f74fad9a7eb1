/** The rules that a share asks for, before they are compared with those of its recipient. Other shares have a say in them. */
import type { Capability, Gate } from "@strongroom/policy/rules";
import {
  type Folder,
  foldersAbove,
  isRelated,
  listPath,
  type Store,
  sectionsOf,
  valuesPath,
  WRITES,
} from "./folder.ts";
import type { WantedRule } from "./overrides.ts";
import { digestOf, givesAccess, NAME_PREFIX, type NamedShare, type Share } from "./share.ts";

export interface Layout {
  readonly digest: string;
  readonly rules: readonly PlacedRule[];
}

export interface PlacedRule extends WantedRule {
  /**
   * - `own`: a route of the shared folder.
   * - `below`: the same for a subfolder, where a gate begins or another share would override this one.
   * - `above`: the list of an enclosing folder, through which the recipient finds the shared one.
   */
  readonly place: "own" | "below" | "above";
  readonly folder: string;
  /** The share is of use without it, since it serves neither the values nor their names. */
  readonly isOptional?: boolean;
}

const APPROVAL_TTL_SECONDS = 86_400;
const APPROVAL_NAME = "changes of ";
const AUTHORIZE = "sys/control-group/authorize";

/** `all` are the shares of the namespace as they are to be. */
export function layoutOf(store: Store, share: NamedShare, all: readonly NamedShare[]): Layout {
  const { folder: path, role } = share;
  if (!givesAccess(share)) {
    const rights = ["update"] as const;
    return { digest: "", rules: [{ pattern: AUTHORIZE, capabilities: rights, rights, place: "own", folder: path }] };
  }
  const related = all.filter((other) => isRelated(other.folder, path));
  const approvers = role === "editor" ? related.filter((other) => other.role === "approver") : [];
  const inside = [...approvers, ...related.filter((other) => mayOverride(other, share))].map(({ folder }) => folder);
  const below = [...new Set(inside.filter((folder) => folder.length > path.length))].sort();
  const folderAt = (at: string): Folder => ({ mount: store.mount, hasVersions: store.hasVersions, path: at });
  const rules = [
    ...foldersAbove(folderAt(path)).map(findingRule),
    ...[path, ...below].flatMap((at) =>
      routeRules(folderAt(at), role === "editor", gatesAt(at, approvers)).map(
        (rule): PlacedRule => ({ ...rule, place: at === path ? "own" : "below", folder: at }),
      ),
    ),
  ];
  return { digest: digestOf(rules), rules };
}

/** True if the rules of `inner` could take the place of those of `outer` for someone, and give less. */
export function mayOverride(inner: Share, outer: Share): boolean {
  const givesLess = inner.role === "kept" || (inner.role === "viewer" && outer.role === "editor");
  const kinds = [inner.to.kind, outer.to.kind];
  return givesLess && !kinds.includes("application") && (kinds.includes("group") || inner.to.id === outer.to.id);
}

/** True for the factor that asks a folder's approvers, and false for one that a share has kept from another policy. */
export function isOfApprovers({ name, groupNames }: Gate["factors"][number]): boolean {
  return name.startsWith(APPROVAL_NAME) && groupNames.some((group) => group.startsWith(NAME_PREFIX));
}

function findingRule(folder: Folder): PlacedRule {
  const rights = ["list", "scan"] as const;
  return {
    pattern: listPath(folder),
    capabilities: rights,
    rights,
    isFiltered: true,
    place: "above",
    folder: folder.path,
  };
}

function routeRules(
  folder: Folder,
  writes: boolean,
  gates: readonly Gate[],
): readonly Omit<PlacedRule, "place" | "folder">[] {
  return sectionsOf(folder).flatMap(({ path, operations }) => {
    const scans: readonly Capability[] = operations.includes("list") ? ["scan"] : [];
    const isListing = path === listPath(folder);
    const granted = operations.filter((operation) => writes || !WRITES.includes(operation));
    if (granted.length === 0) return [];
    return {
      pattern: `${path}*`,
      // A scan ignores the rules of subfolders, so it comes with a filter.
      capabilities: isListing ? [...granted, ...scans] : granted,
      isFiltered: isListing,
      isOptional: !isListing && path !== valuesPath(folder),
      rights: [...operations, ...(isListing ? scans : []), "recover", "sudo"],
      gates: granted.some((operation) => WRITES.includes(operation)) ? gates : [],
    };
  });
}

/** Each enclosing folder with approvers asks for the approval of one of them. */
function gatesAt(path: string, approvers: readonly NamedShare[]): readonly Gate[] {
  const enclosing = approvers.filter(({ folder }) => path.startsWith(folder));
  return [...new Set(enclosing.map(({ folder }) => folder))].sort().map((folder) => {
    const groupNames = enclosing.flatMap((each) => (each.folder === folder ? [each.name] : [])).sort();
    const factor = { name: APPROVAL_NAME + folder, groupNames, groupIds: [], approvals: 1, capabilities: WRITES };
    return { ttlSeconds: APPROVAL_TTL_SECONDS, factors: [factor] };
  });
}
