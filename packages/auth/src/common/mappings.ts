/** `users/NAME` and `groups/NAME`: policies and further groups for the users and groups of another system. */
import {
  canonicalPolicyName,
  definePath,
  flatMapPaced,
  invalidField,
  JsonRow,
  type LogicalStorage,
  type LoginRole,
  listPath,
  type OperationDefinition,
  type PathDefinition,
  type RowReader,
  segmentOf,
} from "@strongroom/logical";
import { checkExternalName } from "./external-names.ts";
import { loginRole, type RoleHooks } from "./login-roles.ts";
import type { TokenSettings } from "./token-settings.ts";

export interface MappingKind {
  readonly noun: "user" | "group";
  /** The mappings' path in the API, with a slash at the end. Default: `users/` or `groups/`. */
  readonly folder?: string;
  /** Whether a mapping has the field `groups`. */
  readonly hasGroups?: true;
  /** Whether a read shows `groups` as a list instead of one text. */
  readonly listsGroups?: true;
  /** Whether a new mapping takes the capability `create` instead of `update`. Vault's methods differ in this. */
  readonly creates?: true;
  isCaseSensitive(storage: RowReader): boolean;
}

interface Mapping {
  readonly policies: readonly string[];
  readonly groups: readonly string[];
}

const FIELDS = {
  name: { type: "string", description: "The name in the other system." },
  policies: { type: "comma-string-slice", namesPolicies: true, description: "Policies of the tokens." },
} as const;

const GROUPS_FIELD = {
  type: "comma-string-slice",
  meaning: "lower-case",
  meaningVaries: true,
  description: "Further groups of the user.",
} as const;

type Schemas = typeof FIELDS & { readonly groups: typeof GROUPS_FIELD };

const ROW = new JsonRow<Mapping>("a mapping", { version: 1 });

/** The mappings of those `names` that have one. */
export function readMappings(storage: RowReader, kind: MappingKind, names: readonly string[]): readonly Mapping[] {
  const pathOf = rowPaths(storage, kind);
  return names.flatMap((name) => ROW.read(storage, pathOf(name)) ?? []);
}

/** Stores a mapping, or deletes it. */
export function writeMapping(
  storage: LogicalStorage,
  kind: MappingKind,
  name: string,
  mapping: Mapping | undefined,
): void {
  const path = rowPaths(storage, kind)(name);
  if (mapping === undefined) storage.delete(path);
  else ROW.write(storage, path, mapping);
}

/** The settings of all tokens, and the policies of users without a mapping. */
type MappedSettings = { readonly token: TokenSettings; readonly unregisteredPolicies?: readonly string[] };

/** The roles of a method with mappings: its configuration, and each mapping. */
interface MappedRoles {
  readonly users?: MappingKind;
  readonly groups?: MappingKind;
  /** The configuration, whose `path` is also its path in the API. */
  readonly config: { readonly path: string; read(storage: RowReader): MappedSettings | undefined };
}

/** A user also has the policies of the groups that its mapping names. */
export function mappedRoleHooks({ users, groups, config }: MappedRoles): RoleHooks {
  const kinds = [groups ?? [], users ?? []].flat();
  const mappingAt: RoleHooks["loginRole"] = (storage, path) => {
    const settings = config.read(storage);
    if (settings === undefined) return undefined;
    if (path === config.path) return loginRole(path, settings.token, settings.unregisteredPolicies);
    const kind = kinds.find((each) => path.startsWith(folderOf(each)));
    const [mapping] = kind === undefined ? [] : readMappings(storage, kind, [path.slice(folderOf(kind).length)]);
    if (mapping === undefined) return undefined;
    const named = groups === undefined ? [] : readMappings(storage, groups, mapping.groups);
    return loginRole(
      path,
      settings.token,
      [mapping, ...named].flatMap((each) => each.policies),
    );
  };
  const roleAt: RoleHooks["loginRole"] = (storage, path) => {
    const role = mappingAt(storage, path);
    return role && { ...role, isMapping: true };
  };
  const rolesOf = async (storage: LogicalStorage, kind: MappingKind | undefined): Promise<readonly LoginRole[]> =>
    kind === undefined
      ? []
      : await flatMapPaced(
          storage.pacer,
          await storage.list(`${kind.noun}/`),
          (segment) => roleAt(storage, folderOf(kind) + decodeURIComponent(segment)) ?? [],
        );
  return {
    loginRole: roleAt,
    async loginRoles(storage) {
      return [roleAt(storage, config.path) ?? [], await rolesOf(storage, groups), await rolesOf(storage, users)].flat();
    },
    // A token does not keep its groups, so each group counts that gives one of its other policies.
    async rolesOfLogin(storage, { metadata, policies }) {
      const own =
        (users && roleAt(storage, `${folderOf(users)}${metadata.get("username")}`)) ?? roleAt(storage, config.path);
      const isFromGroup = (name: string): boolean => policies.includes(name) && own?.policies.includes(name) !== true;
      const giving = (await rolesOf(storage, groups)).filter((role) => role.policies.some(isFromGroup));
      return [own?.path ?? config.path, ...giving.map(({ path }) => path)];
    },
  };
}

export function mappingPaths(kind: MappingKind): readonly PathDefinition[] {
  const { noun } = kind;
  return [
    listPath({ pattern: `${noun}s`, folder: `${noun}/`, what: `mapped ${noun}s`, paged: true, encode: segmentOf }),
    pathMapping(kind),
  ];
}

function pathMapping(kind: MappingKind): PathDefinition {
  const { noun, hasGroups, creates } = kind;
  const pathOf = (storage: RowReader, name: string | undefined): string =>
    rowPaths(storage, kind)(checkExternalName(name, "name"));
  const write: OperationDefinition<Schemas> = {
    summary: `Create or replace the mapping of a ${noun}.`,
    handler: ({ storage }, _request, fields) => {
      const policies = distinct((fields.get("policies") ?? []).map(canonicalPolicyName));
      if (policies.includes("root")) throw invalidField("root policy cannot be granted by an auth method");
      const groups = distinct(fields.get("groups") ?? []).map((name) => checkExternalName(name, "group"));
      ROW.write(storage, pathOf(storage, fields.get("name")), { policies, groups });
      return { kind: "empty" };
    },
  };
  return definePath<Schemas>({
    pattern: `${noun}s/*name`,
    object: { noun: `directory ${noun}`, list: `${noun}s`, grantsLogins: true, restricts: true },
    rewrite: "whole",
    caseless: true,
    keepsSpelling: true,
    isCaseSensitive: (storage) => kind.isCaseSensitive(storage),
    fields: { ...FIELDS, ...(hasGroups && { groups: GROUPS_FIELD }) } as Schemas,
    operations: {
      read: {
        summary: `Show the mapping of a ${noun}.`,
        handler: ({ storage }, _request, fields) => {
          const mapping = ROW.read(storage, pathOf(storage, fields.get("name")));
          if (mapping === undefined) return { kind: "not-found" };
          const groups = kind.listsGroups ? mapping.groups : mapping.groups.join(",");
          return { kind: "data", data: { ...(hasGroups && { groups }), policies: mapping.policies } };
        },
      },
      ...(creates && { create: write }),
      update: write,
      delete: {
        summary: `Delete the mapping of a ${noun}.`,
        handler: ({ storage }, _request, fields) => {
          storage.delete(pathOf(storage, fields.get("name")));
          return { kind: "empty" };
        },
      },
    },
    ...(creates && {
      existence: ({ storage }, _request, fields) => storage.get(pathOf(storage, fields.get("name"))) !== undefined,
    }),
    synopsis: `Maps a ${noun} to policies.`,
    description: "Existing tokens keep their policies, and cannot be renewed after a change.",
  });
}

function folderOf({ folder, noun }: MappingKind): string {
  return folder ?? `${noun}s/`;
}

function rowPaths(storage: RowReader, kind: MappingKind): (name: string) => string {
  const keepsCase = kind.isCaseSensitive(storage);
  return (name) => `${kind.noun}/${segmentOf(keepsCase ? name : name.toLowerCase())}`;
}

function distinct(names: readonly string[]): readonly string[] {
  return [...new Set(names)].filter((name) => name !== "").sort();
}
