/** The guided set-ups, and which of them the token may run. The menu needs this file, so the recipes are not in it. */
import { Archive, BookUser, Bot, Cloud, Database, FileBadge, Fingerprint, type LucideIcon } from "lucide-react";
import { useNamespace } from "../../api/location.ts";
import { type Mount, type Mounts, useMounts } from "../../api/node.ts";
import { queryString } from "../../api/paths.ts";
import { type Rules, useRules } from "../../api/rules.ts";

export const SCHEDULES = "sys/storage/raft/snapshot-auto/";

export type SetupName = "ca" | "database" | "oidc" | "ldap" | "approle" | "backup" | "link";

interface Entry {
  readonly name: SetupName;
  readonly title: string;
  readonly lead: string;
  readonly icon: LucideIcon;
  /** The usual path of a new mount, whose last segment is its type. Missing if the set-up enables none. */
  readonly usual?: string;
  /** True if a mount can hold only one result, so that a new mount is preferred. */
  readonly fillsMount?: boolean;
  /** The request below a mount whose answer shows that the set-up has run. */
  readonly result?: readonly [operation: "list" | "read", path: string];
  /** Lists the patterns that the token needs, each with the capabilities of which one is enough. */
  readonly needs: (mount: string) => readonly Need[];
}

export interface Standing extends Pick<Rules, "may" | "maySome"> {
  readonly mounts: Mounts;
  /** True in the root namespace. */
  readonly isRoot: boolean;
}

type Need = readonly [pattern: string, ...capabilities: string[]];

export interface Setup extends Entry {
  /** The mounts in which the token may run it, the preferred one first. A mount may not exist yet. */
  readonly mounts: readonly string[];
}

/** An object is read first, so that none is replaced. */
const toCreate = (pattern: string): Need[] => [
  [pattern, "read"],
  [pattern, "create", "update"],
];

export const ENTRIES: readonly Entry[] = [
  {
    name: "ca",
    title: "Certificate authority",
    lead: "A root CA and its first certificate",
    icon: FileBadge,
    usual: "pki",
    result: ["list", "issuers"],
    fillsMount: true,
    needs: (mount) => [
      [`sys/mounts/${mount}tune`, "read"],
      [`${mount}root/generate/internal`, "update"],
      ...toCreate(`${mount}config/urls`),
      ...toCreate(`${mount}roles/{name}`),
      [`${mount}issue/{name}`, "update"],
    ],
  },
  {
    name: "database",
    title: "Database",
    lead: "A connection and its first user",
    icon: Database,
    usual: "database",
    result: ["list", "config"],
    needs: (mount) => [
      ...toCreate(`${mount}config/{name}`),
      ...toCreate(`${mount}roles/{name}`),
      [`${mount}creds/{name}`, "read"],
    ],
  },
  {
    name: "oidc",
    title: "OIDC login",
    lead: "Single sign-on with your provider",
    icon: Fingerprint,
    usual: "auth/oidc",
    result: ["read", "config"],
    fillsMount: true,
    needs: (mount) => [...toCreate(`${mount}config`), ...toCreate(`${mount}role/default`)],
  },
  {
    name: "ldap",
    title: "LDAP login",
    lead: "Passwords from your directory",
    icon: BookUser,
    usual: "auth/ldap",
    fillsMount: true,
    needs: (mount) => toCreate(`${mount}config`),
  },
  {
    name: "approle",
    title: "AppRole",
    lead: "A login for an application",
    icon: Bot,
    usual: "auth/approle",
    result: ["list", "role"],
    needs: (mount) => [
      ...toCreate(`${mount}role/{name}`),
      [`${mount}role/{name}/role-id`, "read"],
      [`${mount}role/{name}/secret-id`, "update"],
    ],
  },
  {
    name: "backup",
    title: "Backup schedule",
    lead: "Regular backups to a folder or S3",
    icon: Archive,
    needs: () => [
      ...toCreate(`${SCHEDULES}config/{name}`),
      [`${SCHEDULES}config/{name}`, "sudo"],
      [`${SCHEDULES}status/{name}`, "sudo"],
    ],
  },
  {
    name: "link",
    title: "Link to a cloud vault",
    lead: "Sync with AWS, Google or Azure",
    icon: Cloud,
    needs: (mount) => [
      ...toCreate(`${mount}links/{name}`),
      [`${mount}links/{name}`, "sudo"],
      [`${mount}links/{name}/sync`, "update"],
    ],
  },
];

/** Returns the set-ups that the token may run, or undefined until that is known. */
export function useSetups(): readonly Setup[] | undefined {
  const rules = useRules();
  const { data: mounts, isPending } = useMounts();
  const isRoot = useNamespace() === "";
  if (!rules.isKnown || isPending) return undefined;
  return mounts === undefined ? [] : setupsOf({ ...rules, mounts, isRoot });
}

/** Tells whether the token may list the backup schedules, and in which mounts it may list the links. */
export function listsOf({ may, mounts, isRoot }: Standing): { hasBackups: boolean; linked: readonly Mount[] } {
  return {
    hasBackups: isRoot && may(`${SCHEDULES}config/`, "list") && may(`${SCHEDULES}config/`, "sudo"),
    linked: mounts.stores.filter((store) => isVersioned(store) && may(`${store.path}links/`, "list")),
  };
}

/** True if the section has something for the token. */
export function offersSetup(standing: Standing): boolean {
  const { hasBackups, linked } = listsOf(standing);
  return hasBackups || linked.length > 0 || setupsOf(standing).length > 0;
}

function setupsOf(rules: Standing): Setup[] {
  const { stores, engines, logins } = rules.mounts;
  const all = [...stores, ...engines, ...logins];
  return ENTRIES.flatMap((entry) => {
    const places = entry.name === "backup" ? (rules.isRoot ? [""] : []) : mountsFor(entry, all, rules);
    const mounts = places.filter((mount) => entry.needs(mount).every((need) => rules.maySome(...need)));
    return mounts.length === 0 ? [] : [{ ...entry, mounts }];
  });
}

export function setupHref(name: SetupName, mount?: string): string {
  return `/setup/${name}${queryString({ mount })}`;
}

/** True for the mounts that can have links. */
function isVersioned({ type, options }: Mount): boolean {
  return type === "kv" && options?.version === "2";
}

function mountsFor({ usual, fillsMount }: Entry, all: readonly Mount[], { may }: Standing): string[] {
  if (usual === undefined) return all.filter(isVersioned).map(({ path }) => path);
  const isLogin = usual.startsWith("auth/");
  const existing = all
    .filter(({ type, path }) => (path.startsWith("auth/") ? `auth/${type}` : type) === usual)
    .map(({ path }) => path);
  let free = usual;
  for (let n = 2; all.some(({ path }) => path.startsWith(`${free}/`)); n++) free = `${usual}-${n}`;
  const fresh = (isLogin ? may(`sys/${free}`, "sudo") : may(`sys/mounts/${free}`, "update")) ? [`${free}/`] : [];
  return fillsMount ? [...fresh, ...existing] : [...existing, ...fresh];
}
