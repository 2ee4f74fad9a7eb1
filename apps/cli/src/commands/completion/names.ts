/** Names on the server that complete an argument. Each function returns whole arguments; the caller selects those that fit. */
import type { ServerApi } from "../../http/server-api.ts";

export interface Name {
  readonly word: string;
  readonly about?: string;
}

interface Mount {
  readonly type: string;
  readonly description?: string;
  readonly options?: { readonly version?: string } | null;
}

/** Sections of a versioned KV engine whose secrets only `metadata` lists. */
const KV_SECTIONS = /^(?:data|delete|destroy|subkeys|undelete)\//;

type Find = (api: ServerApi, typed: string) => Promise<readonly Name[]>;

const engines: Find = async (api) => namesOf(await mounts(api, "secret"));
const methods: Find = async (api) => namesOf(await mounts(api, "auth"));
const policies: Find = async (api) => (await keys(api, "sys/policies/acl")).map((word) => ({ word }));
const devices: Find = async (api) => Object.keys((await api.get("sys/audit")).data ?? {}).map((word) => ({ word }));

/** Secrets and folders beside the typed one, or the KV engines. */
const secrets: Find = async (api, typed) => {
  const all = (await mounts(api, "secret")).filter(([, { type }]) => type === "kv" || type === "generic");
  const mount = all.find(([path]) => typed.startsWith(path));
  if (mount === undefined) return namesOf(all);
  const [path, { options }] = mount;
  const folder = folderOf(typed);
  const section = options?.version === "2" ? "metadata/" : "";
  return (await keys(api, path + section + folder.slice(path.length))).map((name) => ({ word: folder + name }));
};

/** The next segment of an API path: from the help of the mount, and from a list where the path takes a name. */
const paths: Find = async (api, typed) => {
  const all = [
    ...(await mounts(api, "secret")),
    ...(await mounts(api, "auth")).map(([path, mount]) => [`auth/${path}`, mount] as const),
  ];
  const mount = all.find(([path]) => typed.startsWith(path));
  if (mount === undefined) return namesOf(all);
  const [path] = mount;
  const folder = folderOf(typed);
  const below = folder.slice(path.length).split("/").slice(0, -1);
  const { json } = await api.call({ method: "GET", path: path.replace(/\/$/, ""), query: { help: "1" } });
  const { paths: described = {} } = (json?.["openapi"] ?? {}) as { readonly paths?: Readonly<Record<string, unknown>> };
  const next = new Set<string>();
  let takesName = false;
  for (const template of Object.keys(described)) {
    const segments = template.split("/").slice(1);
    const rest = segments.slice(below.length);
    const fits = below.every((name, i) => segments[i] === name || segments[i]?.startsWith("{") === true);
    const [segment] = rest;
    if (!fits && !segments.at(-1)?.startsWith("{")) continue;
    if (segment === undefined || segment.startsWith("{")) takesName ||= fits;
    else if (fits) next.add(rest.length > 1 ? `${segment}/` : segment);
  }
  const listed = folder.slice(path.length).replace(KV_SECTIONS, "metadata/");
  const names = takesName ? await keys(api, path + listed).catch(() => []) : [];
  return [...next, ...names].map((name) => ({ word: folder + name }));
};

export const NAMES: Readonly<Record<"devices" | "engines" | "methods" | "paths" | "policies" | "secrets", Find>> = {
  devices,
  engines,
  methods,
  paths,
  policies,
  secrets,
};

async function mounts(api: ServerApi, kind: "auth" | "secret"): Promise<(readonly [path: string, mount: Mount])[]> {
  const { json } = await api.call({ method: "GET", path: "sys/internal/ui/mounts" });
  return Object.entries((json?.data?.[kind] ?? {}) as Readonly<Record<string, Mount>>);
}

async function keys(api: ServerApi, path: string): Promise<readonly string[]> {
  const { json } = await api.call({ method: "LIST", path }, [404]);
  return Array.isArray(json?.data?.["keys"]) ? json.data["keys"].map(String) : [];
}

function namesOf(found: readonly (readonly [path: string, mount: Mount])[]): Name[] {
  return found.map(([word, { description = "" }]) => ({ word, about: description }));
}

function folderOf(typed: string): string {
  return typed.slice(0, typed.lastIndexOf("/") + 1);
}
