/** Reads the objects that a takeover concerns from files in YAML or JSON. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { isRecord } from "@strongroom/cloud/kubernetes";
import { decodeText, orUndefined } from "@strongroom/runtime";
import { parseAllDocuments } from "yaml";
import { orFail, SetupError } from "../cluster/errors.ts";
import { groupOf, Inventory, type Item, isCustomKind, memberAt } from "./inventory.ts";
import { asksForAgent } from "./pods.ts";

const BUILT_IN = ["Secret", "ConfigMap", "Namespace"];
/** A file without one of these words has nothing of interest, and may be anything else in YAML. */
const MENTIONS =
  /external-secrets\.io|bitnami\.com|secrets-store\.csi|vault\.hashicorp\.com|strongroom\.io|Secret|ConfigMap|Namespace/;

export interface Manifests {
  /** Files, and folders that are searched for the endings .yaml, .yml and .json. */
  readonly paths: readonly string[];
  /** The text of the standard input. */
  readonly input?: string | undefined;
  /** The namespace of objects that name none. */
  readonly namespace: string;
}

/** A file that cannot be parsed becomes a gap of the inventory. Throws `SetupError` if a path cannot be read, or all are empty. */
export function readManifests({ paths, input, namespace }: Manifests): Inventory {
  const inventory = new Inventory("manifests");
  let isEmpty = true;
  const read = (file: string, text: string): void => {
    isEmpty &&= !/\S/.test(text);
    if (!MENTIONS.test(text)) return;
    for (const manifest of manifestsIn(file, text, inventory.gaps)) add(inventory, manifest, { file, namespace });
  };
  orFail("cannot read the manifests", () => {
    const files = paths.flatMap(filesAt);
    if (files.length === 0 && input === undefined) throw new Error("there is no file in YAML or JSON");
    for (const file of new Set(files)) read(file, textOf(readFileSync(file)).replaceAll("\0", ""));
  });
  if (input !== undefined) read("standard input", input);
  // A failed `helm template` leaves nothing in its pipe or file, which must not pass as a clean check.
  if (isEmpty) throw new SetupError("cannot read the manifests: they are empty");
  return inventory;
}

/** PowerShell saves UTF-16, which kubectl reads. In another encoding, the ASCII can still be read, perhaps between NULs. */
function textOf(bytes: Buffer): string {
  return orUndefined(() => decodeText(bytes)) ?? bytes.toString();
}

/** Hidden folders, such as .git, are left out. Links to folders are not followed, since they may form a circle. */
function filesAt(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  const entries = readdirSync(path, { withFileTypes: true }).filter(({ name }) => !name.startsWith("."));
  return entries
    .filter((entry) => entry.isDirectory() || /\.(?:ya?ml|json)$/i.test(entry.name))
    .map(({ name }) => join(path, name))
    .sort()
    .flatMap(filesAt);
}

/** The parser's messages would quote the file, which may hold a Secret. */
function manifestsIn(file: string, text: string, gaps: string[]): unknown[] {
  // The API server reads YAML 1.1, in which `yes` is true, but it leaves times as text.
  const customTags = <Tag>(tags: Tag[]): Tag[] =>
    tags.filter((tag) => !String(memberAt(tag, "tag")).endsWith(":timestamp"));
  // A lone carriage return is a line break in YAML, but not for this parser.
  const lines = text.replace(/\r\n?/g, "\n");
  const documents = parseAllDocuments(lines, { logLevel: "silent", version: "1.1", uniqueKeys: false, customTags });
  return documents.flatMap((document, i): unknown[] => {
    try {
      if (document.errors.length === 0) return itemsOf(document.toJS());
    } catch {
      // An alias is unknown, or expands too often.
    }
    const line = document.errors[0]?.linePos?.[0].line;
    const place = line === undefined ? `document ${i + 1}` : `line ${line}`;
    gaps.push(`${file}, ${place}: this is not valid YAML or JSON. Render the templates of a chart first`);
    return [];
  });
}

function itemsOf(manifest: unknown): unknown[] {
  const items = memberAt(manifest, "items");
  return Array.isArray(items) ? items : [manifest];
}

function add(inventory: Inventory, manifest: unknown, defaults: { file: string; namespace: string }): void {
  const { apiVersion, kind, metadata: given } = isRecord(manifest) ? manifest : {};
  if (!isRecord(manifest) || typeof apiVersion !== "string" || typeof kind !== "string") return;
  const isBuiltIn = groupOf({ apiVersion }) === "" && BUILT_IN.includes(kind);
  if (!isBuiltIn && !isCustomKind({ apiVersion, kind }) && !asksForAgent(manifest)) return;
  const { file } = defaults;
  const { name = memberAt(given, "generateName"), namespace: own, labels, annotations } = isRecord(given) ? given : {};
  const maps = [labels, annotations, ...(isBuiltIn ? [manifest["data"], manifest["stringData"]] : [])];
  if (!isRecord(given) || typeof name !== "string" || !maps.every(isTextMap)) {
    inventory.gaps.push(`${file}: a ${kind} has no name, or a label, annotation or value that is not a string`);
    return;
  }
  const isGlobal = kind === "Namespace" || kind.startsWith("Cluster");
  const namespace = isGlobal ? undefined : typeof own === "string" && own !== "" ? own : defaults.namespace;
  const present = Object.entries({ ...given, name, namespace }).filter(([, value]) => value != null);
  const metadata = { uid: `${kind}/${namespace}/${name}`, ...Object.fromEntries(present), resourceVersion: "1" };
  const item = { ...manifest, ...(kind === "Secret" && storedSecret(manifest)), metadata, source: file } as Item;
  const earlier = inventory.get(kind, item.metadata);
  if (earlier === undefined) inventory.add(item);
  else if (JSON.stringify({ ...earlier, source: file }) !== JSON.stringify(item)) {
    inventory.gaps.push(`${file}: the ${kind} "${name}" is also in ${earlier.source}. Check one of them at a time`);
  }
}

/** Returns the members of a Secret as the API server would store them. */
function storedSecret({ type, data, stringData }: Readonly<Record<string, unknown>>): object {
  const encoded = (map: unknown, encoding: "base64" | "utf8"): [string, string][] =>
    Object.entries(isRecord(map) ? map : {}).map(([key, value]) => [
      key,
      Buffer.from(typeof value === "string" ? value : "", encoding).toString("base64"),
    ]);
  return {
    type: type ?? "Opaque",
    data: Object.fromEntries([...encoded(data, "base64"), ...encoded(stringData, "utf8")]),
  };
}

function isTextMap(map: unknown): boolean {
  return (
    map == null || (isRecord(map) && Object.values(map).every((value) => value === null || typeof value === "string"))
  );
}
