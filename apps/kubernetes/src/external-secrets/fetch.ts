/** Reads what one entry of an ExternalSecret asks for. The delivery runs this again when something that it read changes. */
import { type JsonObject, namesStaticCredential, PermissionDeniedError, type Reader } from "@strongroom/delivery";
import { parseJson, toValue, type Value } from "@strongroom/template";
import { Pattern } from "@strongroom/template/regexp";
import { SetupError } from "../cluster/errors.ts";
import type { Source } from "./catalog.ts";
import { newBudget } from "./limits.ts";
import { checkedPath, kvPath, pathIn } from "./paths.ts";
import type { Entry } from "./plan.ts";
import type { Find, GeneratorSpec, Provider, Remote } from "./specs.ts";

/** The members of a secret, or for `find` the secrets by their names. Undefined if the secret does not exist. */
type Members = ReadonlyMap<string, Value> | undefined;

export interface Fetched {
  readonly members: Members;
  /** True for a lease, a token or a certificate that a generator has issued. */
  readonly expires?: boolean;
  /** True for a generated value that nothing replaces by itself, such as a password. */
  readonly isFixed?: boolean;
  /** The time of the newest version that was read from KV version 2. */
  readonly createdAtMs?: number;
}

/** The token's policies do not allow a request. */
export class RefusedError extends SetupError {}

const MAX_FOUND_NAMES = 10_000;
const EXACT_GET = { method: "GET", exact: true, isName: true } as const;
const BUILT_IN_TAGS = ["created_time", "current_version", "delete_version_after"];

export async function fetchEntry(reader: Reader, entry: Entry, { provider, generator }: Source): Promise<Fetched> {
  if (entry.kind === "generate") {
    if (generator === undefined) throw new SetupError("generatorRef must name a VaultDynamicSecret");
    return generate(reader, generator);
  }
  return entry.kind === "find" ? findAll(reader, provider, entry.find) : readRemote(reader, provider, entry.remote);
}

async function readRemote(reader: Reader, store: Provider, { key, version, metadataPolicy }: Remote): Promise<Fetched> {
  if (store.version === "v1" && metadataPolicy === "Fetch") throw new SetupError("metadataPolicy Fetch needs KV v2");
  if (metadataPolicy === "Fetch") return { members: await readTags(reader, kvPath(store, key, "metadata")) };
  const query = version && store.version === "v2" ? { version } : undefined;
  if (query && !/^\d{1,15}$/.test(query.version)) throw new SetupError("version must be a number");
  return readData(reader, store, { path: kvPath(store, key, "data"), query });
}

async function readData(
  reader: Reader,
  store: Provider,
  { path, query }: { readonly path: string; readonly query?: JsonObject | undefined },
): Promise<Fetched> {
  const secret = await needing("read", path, reader.secret(path, query, { ...EXACT_GET, ...expecting(store) }));
  if (secret === undefined) return { members: undefined };
  const outer = memberAt(parseJson(secret.json), "data");
  if (store.version === "v1") return { members: withoutCountdown(outer) };
  if (outer?.has("data") !== true || secret.kvVersion === 1) {
    throw new SetupError(`${path} is not in a KV v2 engine: check the store's version`);
  }
  const created = memberAt(outer, "metadata")?.get("created_time");
  return { members: memberAt(outer, "data"), createdAtMs: (typeof created === "string" && Date.parse(created)) || 0 };
}

async function readTags(reader: Reader, path: string): Promise<Members> {
  const metadata = await needing("read", path, reader.secret(path, undefined, { ...EXACT_GET, kvVersion: 2 }));
  if (metadata === undefined) return undefined;
  const all = toValue(metadata.data);
  const builtIn = BUILT_IN_TAGS.flatMap((name) => {
    const value = metadata.data[name];
    return typeof value === "string" || typeof value === "number" ? [[name, String(value)] as const] : [];
  });
  return new Map([...builtIn, ...(memberAt(all, "custom_metadata") ?? [])]);
}

/** The folder counts as absent if it has no names, or if all secrets with a matching name were deleted. */
async function findAll(reader: Reader, store: Provider, { path = "", name, tags = {} }: Find): Promise<Fetched> {
  if (!store.path) throw new SetupError("find needs a store with a path");
  const wanted = Object.entries(tags);
  if (store.version === "v1" && wanted.length > 0) throw new SetupError("find.tags needs KV v2");
  const pattern = name?.regexp ? new Pattern(name.regexp, newBudget()) : undefined;
  const top = checkedPath(path);
  const names = [top === "" ? "" : `${top}/`];
  const isFolder = (found: string): boolean => found === "" || found.endsWith("/");
  // The loop also visits the folders that it appends.
  for (const folder of names) {
    if (!isFolder(folder) || (store.isOpenBao && folder !== names[0])) continue;
    const listed = pathIn(store, folder, "metadata");
    const children = await needing("list", `${listed}/`, reader.list(listed, expecting(store)));
    for (const child of children) names.push(folder + child);
    if (names.length > MAX_FOUND_NAMES) throw new SetupError(`find meets over ${MAX_FOUND_NAMES} names: set its path`);
  }
  const read = async (found: string): Promise<(Fetched & { readonly found: string })[]> => {
    const actual = wanted.length > 0 ? await readTags(reader, pathIn(store, found, "metadata")) : undefined;
    if (wanted.some(([tag, value]) => actual?.get(tag) !== value)) return [];
    return [{ found, ...(await readData(reader, store, { path: pathIn(store, found, "data") })) }];
  };
  const candidates = names.filter((found) => !isFolder(found) && pattern?.test(found) !== false);
  const results = (await Promise.all(candidates.map(read))).flat();
  const live = results.flatMap(({ found, members }) => (members ? [[found, new Map(members)] as const] : []));
  if (names.length === 1 || (results.length > 0 && live.length === 0)) return { members: undefined };
  return { members: new Map(live), createdAtMs: Math.max(0, ...results.map(({ createdAtMs = 0 }) => createdAtMs)) };
}

function expecting({ version }: Provider): { readonly kvVersion: 1 | 2 } {
  return { kvVersion: version === "v2" ? 2 : 1 };
}

async function generate(reader: Reader, generator: GeneratorSpec): Promise<Fetched> {
  const { resultType, path, allowEmptyResponse } = generator;
  const method = generator.method?.toUpperCase() || "GET";
  const capability = method === "GET" ? "read" : method === "LIST" ? "list" : "update";
  const { response, isStored } = await needing(capability, path, request(reader, generator, method));
  if (response === undefined && allowEmptyResponse !== true) throw new SetupError(`${path} gave an empty response`);
  if (!(response instanceof Map)) return { members: new Map() };
  const members = resultType === "Raw" ? response : memberAt(response, resultType.toLowerCase());
  const ends = [response.get("lease_id"), response.get("auth"), memberAt(response, "data")?.get("expiration")];
  const expires = ends.some(Boolean);
  return { members: withoutCountdown(members) ?? new Map(), expires, isFixed: !expires && !isStored };
}

/** `isStored` is true if the response is not generated: a list, a secret of KV or a static role. */
async function request(
  reader: Reader,
  generator: GeneratorSpec,
  method: string,
): Promise<{ response: Value | undefined; isStored: boolean }> {
  const { parameters = {}, getParameters = {} } = generator;
  const path = checkedPath(generator.path);
  if (method === "LIST") {
    const keys = await reader.list(path);
    return { response: keys.length === 0 ? undefined : toValue({ data: { keys } }), isStored: true };
  }
  if (method !== "GET" && method !== "POST" && method !== "PUT") {
    throw new SetupError(`the generator's method ${method} is not supported`);
  }
  const query = Object.entries(getParameters).map(([name, values]) => [name, values.join(",")]);
  const sent =
    method === "GET" ? (query.length > 0 ? (Object.fromEntries(query) as JsonObject) : undefined) : parameters;
  const secret =
    method !== "GET" && issuesCertificate(path, parameters)
      ? (await reader.certificate(path, parameters)).secret
      : await reader.secret(path, sent, { method, exact: true, isName: true, once: !namesStaticCredential(path) });
  return {
    response: secret && parseJson(secret.json),
    isStored: secret?.kvVersion !== undefined || namesStaticCredential(path),
  };
}

/** Names the missing rule in a refusal, since the path is not the key that the author wrote. */
async function needing<Result>(capability: string, path: string, pending: Promise<Result>): Promise<Result> {
  try {
    return await pending;
  } catch (cause) {
    if (!(cause instanceof PermissionDeniedError)) throw cause;
    throw new RefusedError(`permission denied: the login needs ${capability} on ${path}`, { cause });
  }
}

/** The ssh and transit engines have paths of the same form as those of pki, but other parameters. */
function issuesCertificate(path: string, parameters: JsonObject): boolean {
  const names = ["common_name", "alt_names", "ip_sans", "uri_sans", "csr"];
  return /\/(?:issue|sign|sign-verbatim)(?:\/|$)/.test(path) && names.some((name) => name in parameters);
}

/** The `ttl` of a static role differs at each read, and would change the Secret at each start of the controller. */
function withoutCountdown(members: Members): Members {
  return members?.has("last_vault_rotation") ? new Map([...members].filter(([name]) => name !== "ttl")) : members;
}

export function memberAt(value: Value | Members, name: string): Members {
  const member: unknown = value instanceof Map ? value.get(name) : undefined;
  return member instanceof Map ? member : undefined;
}
