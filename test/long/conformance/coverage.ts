/** Reads the operations of a peer from its OpenAPI document, and looks them up in Strongroom without executing them. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "@strongroom/network/testing";
import type { DevServer } from "../../services/dev-process.ts";

export interface DescribedOperation {
  /** The path as OpenAPI spells it, with a leading slash and parameters in braces. */
  readonly path: string;
  readonly operation: string;
  readonly fields: Readonly<Record<string, Schema>>;
}

export interface CoveredOperation extends DescribedOperation {
  readonly area: string;
  readonly isCovered: boolean;
}

interface Schema {
  readonly $ref?: string;
  readonly default?: string | number | boolean;
  readonly properties?: Readonly<Record<string, Schema>>;
}

interface Verb {
  readonly parameters?: readonly { name: string; in: string; required?: boolean; schema?: Schema }[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: Schema }>> };
}

interface Description {
  readonly paths: Readonly<Record<string, Partial<Record<"get" | "post" | "patch" | "delete", Verb>>>>;
  readonly components?: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** Returns the flags that give a peer's development server Raft storage. Only then does it describe sys/storage/raft. */
export async function raftFlags(home: string): Promise<string[]> {
  const config = join(home, "raft.json");
  const storage = { raft: { path: home, performance_multiplier: 1 } };
  writeFileSync(config, JSON.stringify({ cluster_addr: `https://127.0.0.1:${await freePort()}`, storage }));
  return [`-config=${config}`];
}

export async function describedOperations(peer: DevServer): Promise<readonly DescribedOperation[]> {
  const { paths, components } = await get<Description>(peer, "/sys/internal/specs/openapi");
  const fieldsOf = ({ parameters = [], requestBody }: Verb): DescribedOperation["fields"] => {
    const bodies = Object.values(requestBody?.content ?? {}).map(
      ({ schema }) => components?.schemas[schema.$ref?.split("/").at(-1) ?? ""] ?? schema,
    );
    return Object.fromEntries([
      ...parameters.filter((each) => each.in === "query").map(({ name, schema = {} }) => [name, schema]),
      ...bodies.flatMap(({ properties = {} }) => Object.entries(properties)),
    ]);
  };
  return Object.entries(paths).flatMap(([path, item]) => {
    // A GET with an optional parameter `list` stands for a read and a list.
    const list = item.get?.parameters?.find(({ name }) => name === "list");
    const read = list?.required === true ? undefined : item.get;
    const verbs = { read, list: list && item.get, update: item.post, patch: item.patch, delete: item.delete };
    return Object.entries(verbs).flatMap(([operation, verb]) =>
      verb ? [{ path, operation, fields: fieldsOf(verb) }] : [],
    );
  });
}

export async function coveredOperations(bao: DevServer, own: DevServer): Promise<readonly CoveredOperation[]> {
  const all: CoveredOperation[] = [];
  for (const [path, described] of Map.groupBy(await describedOperations(bao), (each) => each.path)) {
    const served = await servedOperations(own, path);
    const area = /^\/(auth\/[^/]+|identity\/(?:mfa|oidc)|[^/]+)/.exec(path)?.[1] ?? "";
    all.push(...described.map((each) => ({ ...each, area, isCovered: served.includes(each.operation) })));
  }
  return all;
}

/** False if a parameter of our route, such as a name, has matched a fixed word that means something else. */
export function isSameEndpoint(theirs: string, ours: string): boolean {
  return fixedWords(theirs).endsWith(fixedWords(ours));
}

async function servedOperations(own: DevServer, path: string): Promise<readonly string[]> {
  const { help = "", openapi } = await get<{ help?: string; openapi?: Description }>(
    own,
    `${path.replace(/\{\w+\}/g, "x")}?help=1`,
  );
  const [route = ""] = Object.keys(openapi?.paths ?? {});
  if (!isSameEndpoint(path, route)) return [];
  const section = /## OPERATIONS(.*?)## PARAMETERS/s.exec(help)?.[1] ?? "";
  return [...section.matchAll(/^ +(\w+):/gm)].map(([, operation = ""]) => operation);
}

function fixedWords(path: string): string {
  return path.replace(/\/\{\w+\}|\/$/g, "");
}

async function get<T>({ address }: DevServer, target: string): Promise<T> {
  return (await (await fetch(`${address}/v1${target}`, { headers: { "X-Vault-Token": "root" } })).json()) as T;
}
