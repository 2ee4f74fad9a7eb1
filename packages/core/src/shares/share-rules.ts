/** Turns shares into the rules that the evaluator reads. They depend on no policy. */
import { type Capability, type Factor, ListFilter, mergeRules, type PathRule, RuleSet } from "@strongroom/policy";
import type { Share } from "./share-rows.ts";
import { lineageOf, pathOfFolder, type Section, type SharedFolder, sectionsOf, WRITES } from "./shared-folder.ts";

/** The shares that a token has in one mount, with the approvers of that mount if one of them is a proposer's. */
export interface HeldShares {
  readonly mount: SharedFolder["mount"];
  readonly shares: readonly Share[];
  readonly approvers: readonly Share[];
}

const SETTINGS = "config";
export const APPROVAL_TTL_SECONDS = 86_400;
/** Shows only the names that the token may open. */
const FILTER = new ListFilter("{{ .path }}{{ .key }}", "");

/** Only the most specific pattern applies, so each folder repeats the shares and the gates of those around it. */
export function rulesOfShares({ mount, shares, approvers }: HeldShares): readonly PathRule[] {
  const giving = Map.groupBy(
    shares.filter(({ role }) => role !== "approver"),
    ({ folder }) => folder,
  );
  const factors = factorsOf(mount, approvers);
  const around = (folder: string): Share[] => lineageOf(folder).flatMap((each) => giving.get(each) ?? []);
  const inside = [...new Set([...giving.keys(), ...factors.keys()])].flatMap((folder) => {
    const needed = lineageOf(folder).flatMap((each) => factors.get(each) ?? []);
    const place = { mount, folder };
    const held = around(folder);
    return held.flatMap((share) =>
      share.role === "proposer" ? proposerRules(place, share, needed, held) : folderRules(place, share),
    );
  });
  // One share is enough to open the way through an enclosing folder.
  const ways = new Map(
    [...giving.values()].flat().flatMap((share) => lineageOf(share.folder).map((at) => [at, share])),
  );
  const above = [...ways].flatMap(([folder, share]) =>
    (around(folder).length > 0 ? [] : sectionsOf({ mount, folder }, "viewer"))
      .filter(({ hasNames }) => hasNames)
      .map(({ path }) => ({ ...ruleOf(mount, share, path, ["list", "scan"]), listFilter: FILTER })),
  );
  const approving = shares.filter(({ role }) => role === "approver");
  // The engine's settings tell an editor which versions a write erases, and whether it needs a check-and-set.
  const hasSettings = mount.backend.paths.some(({ pattern }) => pattern === SETTINGS);
  const editor = hasSettings && shares.find(mayWrite);
  return [
    ...(editor ? [ruleOf(mount, editor, mount.entry.path + SETTINGS, ["read"])] : []),
    ...inside,
    ...above,
    ...approving.map((share) => ruleOf(mount, share, "sys/control-group/authorize", ["update"])),
  ];
}

function mayWrite({ role }: Share): boolean {
  return role === "editor" || role === "proposer";
}

/** Returns the approval that each protected folder needs. */
export function factorsOf(mount: SharedFolder["mount"], approvers: readonly Share[]): ReadonlyMap<string, Factor> {
  const factors = new Map<string, Factor>();
  for (const [folder, all] of Map.groupBy(approvers, (share) => share.folder)) {
    const ids = (kind: string): string[] => all.flatMap(({ holder }) => (holder.kind === kind ? holder.id : [])).sort();
    const name = `changes of ${pathOfFolder({ mount, folder })}`;
    factors.set(folder, {
      name,
      groupNames: [],
      groupIds: ids("group"),
      entityIds: ids("entity"),
      approvals: Math.max(...all.map(({ approvals = 1 }) => approvals)),
      capabilities: WRITES,
    });
  }
  return factors;
}

/** Returns the rules that any holder of a role has inside a folder. `prefix` leads to its namespace. */
export function rulesOfRole(place: SharedFolder, role: Share["role"], prefix = ""): RuleSet {
  const share = { mountUuid: "", folder: place.folder, role, holder: { kind: "entity", id: "", name: "" } } as const;
  return new RuleSet(mergeRules(folderRules(place, share).map((rule) => [prefix + rule.pattern, rule])));
}

/**
 * A proposer's writes exist only together with their gate. The rules of one pattern are merged with all their conditions, so
 * those are left out that another share in `held` grants too.
 */
function proposerRules(
  place: SharedFolder,
  share: Share,
  factors: readonly Factor[],
  held: readonly Share[],
): readonly PathRule[] {
  if (held.some(({ role }) => role === "editor")) return [];
  const isViewer = held.some(({ role }) => role === "viewer");
  const refusal =
    "a proposer changes secrets only with an approval, and this folder has no approver: " +
    "ask its owner to name one with kv protect";
  return sectionsOf(place, "proposer").flatMap((section) => {
    if (!section.hasValues) return isViewer ? [] : folderRules(place, share, [section]);
    const gate = { ttlSeconds: APPROVAL_TTL_SECONDS, factors };
    if (factors.length > 0) return folderRules(place, share, [section]).map((rule) => ({ ...rule, gate }));
    return { ...ruleOf(place.mount, share, `${section.path}*`, []), refusal };
  });
}

function folderRules(
  place: SharedFolder,
  share: Share,
  sections: readonly Section[] = sectionsOf(place, share.role),
): readonly PathRule[] {
  return sections.map(({ path, operations, hasNames, parameters }) => ({
    ...ruleOf(place.mount, share, `${path}*`, hasNames ? [...operations, "scan"] : operations),
    // A scan ignores the rules of subfolders, so it comes with a filter.
    ...(hasNames && { listFilter: FILTER }),
    ...(parameters && {
      requiredParameters: Object.keys(parameters),
      allowedParameters: new Map<string, readonly string[]>([
        ["*", []],
        ...Object.entries(parameters).map(([name, value]) => [name, [value]] as const),
      ]),
    }),
  }));
}

function ruleOf(
  mount: SharedFolder["mount"],
  { folder, holder }: Share,
  pattern: string,
  capabilities: readonly Capability[],
): PathRule {
  const whom = holder.kind === "entity" ? holder.name : `the ${holder.kind} ${holder.name}`;
  return {
    policy: `share of ${pathOfFolder({ mount, folder })} with ${whom}`,
    share: holder,
    pattern,
    template: [pattern],
    at: { line: 0, column: 0 },
    capabilities: new Set(capabilities),
    allowedParameters: undefined,
    deniedParameters: undefined,
    requiredParameters: [],
    minWrappingTtlSeconds: 0,
    maxWrappingTtlSeconds: 0,
  };
}
