/** Turns the objects that a backend declares into kinds. An object that needs nothing else is imported without a line here. */
import { type BackendEntry, type RouteEntry, routeOf } from "@strongroom/catalogue";
import type { Body, Kind } from "./kind.ts";
import { isSet } from "./settings.ts";

/** What a kind needs beyond its declaration, by its path. For a path that no route declares, it has `what`. Null omits it. */
export type Particulars = Readonly<Record<string, Partial<Kind> | null>>;

/** Returns the kinds of `particulars` in its order, and then the others. Among logins, those that restrict come first. */
export function kindsOf(backend: BackendEntry, particulars: Particulars = {}): readonly Kind[] {
  const declared = new Map(
    backend.routes.flatMap((route) => kindOf(backend, route) ?? []).map((one) => [one.path, one]),
  );
  const kinds = [...new Set([...Object.keys(particulars), ...declared.keys()])].flatMap((path): Kind | [] => {
    const [own, more] = [declared.get(path), particulars[path]];
    if (more === null) return [];
    // Other modules recognize a whole kind by its identity.
    if (more?.path !== undefined) return more as Kind;
    if (own === undefined && more?.what === undefined) return [];
    return { what: "", path, ...own, ...more, computed: [...(own?.computed ?? []), ...(more?.computed ?? [])] };
  });
  const comesLast = ({ stage, restricts }: Kind): number => (stage === "login" && !restricts ? 1 : 0);
  return kinds.toSorted((a, b) => comesLast(a) - comesLast(b));
}

function kindOf(backend: BackendEntry, route: RouteEntry): Kind | undefined {
  const { category } = backend;
  const { pattern, object, operations, fields = {} } = route;
  const path = pattern.replace(/[:*].*/, "");
  // Stored values are transferred separately.
  if (object === undefined || route.effects?.update?.class === "secret") return undefined;
  // The objects of `sys/` without a read are in a table.
  if (!operations.includes("read") && category !== "system") return undefined;
  if (object.list === undefined && path !== pattern) return undefined;
  const having = (test: (field: (typeof fields)[string]) => unknown): string[] =>
    Object.entries(fields).flatMap(([name, field]) => (test(field) ? name : []));
  const secrets = having(({ secret, shownBy }) => secret && shownBy !== false);
  const isMissing = (body: Body, name: string, sign = fields[name]?.shownBy): boolean =>
    !isSet(body[name]) && (!sign || isSet(body[sign]));
  const { noun, stays } = object;
  const hasRootCredential = backend.routes.some(
    ({ effects }) => effects?.update?.class === "root-rotation" && effects.update.also === pattern,
  );
  return {
    what: object.list === undefined && category !== "system" ? "settings" : pluralOf(noun, object.list !== undefined),
    path,
    computed: [...(object.computed ?? []), ...(route.pauses ? ["paused"] : [])],
    policyFields: having(({ namesPolicies, restricts }) => namesPolicies === true && !restricts),
    policyPatterns: having(({ namesPolicies, restricts }) => namesPolicies === "patterns" && !restricts),
    caFields: having(({ isCa }) => isCa),
    harmless: having(({ restricts, lacking }) => restricts === false || lacking === "no-effect"),
    lacking: Object.fromEntries(Object.entries(fields).filter(([, { lacking }]) => lacking !== undefined)),
    ...(secrets.length > 0 && {
      secrets: (body) => secrets.filter((name) => isMissing(body, name)),
      placeholders: having(({ secret, isParsed }) => secret && !isParsed),
    }),
    ...(route.rootOnly && { clusterWide: true, stage: "last" }),
    ...(object.grantsLogins && { stage: "login" }),
    // The settings of an auth method may bind an issuer or a host.
    ...((object.restricts ?? (category === "auth" && !object.grantsLogins)) && { restricts: true }),
    ...(object.computesPolicies && { computesPolicies: true }),
    ...((object.dropsSecrets ?? route.rewrite === "whole") && { replacesAll: true }),
    ...(route.takesImports && { bridged: true }),
    ...(route.pauses && (hasRootCredential ? { schedulesRoot: true } : { pauses: true })),
    ...(!("role_id" in fields) &&
      routeOf(backend, `${path}name/role-id`)?.pattern.endsWith("/role-id") && { hasRoleIdPath: true }),
    ...(stays !== undefined && {
      obstacle: () => stays,
      body: (data: Body) => data,
      secrets: () => [],
      isOptional: true,
    }),
  };
}

function pluralOf(noun: string, isOneOfMany: boolean): string {
  if (!isOneOfMany) return noun;
  return /[^aeiou]y$/.test(noun) ? `${noun.slice(0, -1)}ies` : `${noun}s`;
}
