/** Looks up OpenBao's operations in Strongroom. It asks for each path's help, so that no operation is executed. */
import type { DevServer } from "../../e2e/dev-process.ts";

export interface CoveredOperation {
  readonly area: string;
  readonly path: string;
  readonly operation: string;
  readonly isCovered: boolean;
}

interface Parameter {
  readonly name: string;
  readonly required?: boolean;
}

interface Description {
  readonly paths: Readonly<Record<string, PathItem>>;
}

type PathItem = Partial<Record<"get" | "post" | "patch" | "delete", { readonly parameters?: readonly Parameter[] }>>;

export async function coveredOperations(bao: DevServer, own: DevServer): Promise<readonly CoveredOperation[]> {
  const { paths } = await get<Description>(bao, "/sys/internal/specs/openapi");
  const all: CoveredOperation[] = [];
  for (const [path, item] of Object.entries(paths)) {
    const served = await servedOperations(own, path);
    const area = /^\/(auth\/[^/]+|identity\/(?:mfa|oidc)|[^/]+)/.exec(path)?.[1] ?? "";
    for (const operation of operationsOf(item))
      all.push({ area, path, operation, isCovered: served.includes(operation) });
  }
  return all;
}

/** A GET with an optional parameter `list` stands for a read and a list. */
function operationsOf(item: PathItem): readonly string[] {
  const list = item.get?.parameters?.find(({ name }) => name === "list");
  const described = {
    read: item.get && list?.required !== true,
    list,
    update: item.post,
    patch: item.patch,
    delete: item.delete,
  };
  return Object.entries(described).flatMap(([operation, exists]) => (exists ? [operation] : []));
}

async function servedOperations(own: DevServer, path: string): Promise<readonly string[]> {
  const { help = "", openapi } = await get<{ help?: string; openapi?: Description }>(
    own,
    `${path.replace(/\{\w+\}/g, "x")}?help=1`,
  );
  const [route = ""] = Object.keys(openapi?.paths ?? {});
  // A parameter of our route, such as a name, also matches a fixed word that means something else.
  if (!fixedWords(path).endsWith(fixedWords(route))) return [];
  const section = /## OPERATIONS(.*?)## PARAMETERS/s.exec(help)?.[1] ?? "";
  return [...section.matchAll(/^ +(\w+):/gm)].map(([, operation = ""]) => operation);
}

function fixedWords(path: string): string {
  return path.replace(/\/\{\w+\}|\/$/g, "");
}

async function get<T>({ address }: DevServer, target: string): Promise<T> {
  return (await (await fetch(`${address}/v1${target}`, { headers: { "X-Vault-Token": "root" } })).json()) as T;
}
