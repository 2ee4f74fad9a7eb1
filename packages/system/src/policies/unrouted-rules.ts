/** Finds rules below a mount that none of its routes can match, such as `secret/shop/*` for a KV mount with versions. */
import { isBehindSeal, namespaceOf } from "@strongroom/core/common";
import type { CoreServices, SystemBackend } from "@strongroom/core/endpoint";
import { findMount } from "@strongroom/core/mounts";
import { type Backend, missingOperation, OPERATIONS, type PathDefinition } from "@strongroom/logical";
import { commonPath, type PathPattern, type PathRule, parsePattern, widestPattern } from "@strongroom/policy";
import { nearest } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

export interface RuleCheck {
  readonly services: Pick<CoreServices, "mounts" | "namespaces" | "policies">;
  readonly systems: readonly SystemBackend[];
  readonly tx: Transaction;
}

interface Mounted {
  /** The path of the mount, from the policy's namespace. */
  readonly path: string;
  readonly backend: Backend;
}

const MAX_WARNINGS = 10;
/** Longer words are no misspelt segments of routes, and their distances take long. */
const WORD_MAX = 40;

const routePatterns = new WeakMap<Backend["paths"], readonly PathPattern[]>();

/** Says nothing of a path without a mount, which may get one later, or of a mount that `shows` hides. */
export async function unroutedWarnings(
  check: RuleCheck,
  rules: readonly PathRule[],
  shows: (mountPath: string) => boolean,
): Promise<readonly string[]> {
  const warnings: string[] = [];
  for (const rule of rules) {
    const { key } = widestPattern(rule);
    const mount = mountOf(check, key);
    await check.tx.pacer.step(key.length + (mount?.backend.paths.length ?? 0));
    if (mount === undefined || isServed(mount.backend, key.slice(mount.path.length)) || !shows(mount.path)) continue;
    const better = rule.pattern.startsWith(mount.path) ? betterPaths(mount, rule, key.slice(mount.path.length)) : [];
    const advice = better.length > 0 ? `use ${better.join(", and ")}` : `strongroom path-help ${mount.path} lists them`;
    const place = `line ${rule.at.line}: path ${JSON.stringify(rule.pattern)}`;
    const text = `${place} matches none of the routes of the ${mount.backend.type} mount ${mount.path}: ${advice}`;
    if (warnings.push(text) === MAX_WARNINGS) break;
  }
  return warnings;
}

function mountOf({ services, systems, tx }: RuleCheck, key: string): Mounted | undefined {
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(namespaceOf(tx), key);
  if (isBehindSeal(namespace)) return undefined;
  const system = systems.find(({ mount }) => path.startsWith(mount.path));
  const engine = system ? undefined : findMount(services.mounts.all(tx, "read").of(namespace.id), path);
  const [at, backend] = [system?.mount.path ?? engine?.entry.path, (system ?? engine)?.backend];
  if (at === undefined || backend === undefined || !path.startsWith(at)) return undefined;
  return { path: key.slice(0, key.length - path.length) + at, backend };
}

/** A rule may name the folder of a list with or without its slash. Policies that came from Vault name its other routes too. */
function isServed(backend: Backend, below: string): boolean {
  const routes = routePatterns.getOrInsertComputed(backend.paths, () => backend.paths.flatMap(patternsOf));
  const spellings = new Set([below, below.toLowerCase()]);
  const asked = [...spellings].flatMap((each) => (/[*/]$/.test(each) ? [each] : [each, `${each}/`])).map(parsePattern);
  const missing = (backend.missing ?? []).flatMap(({ paths }) => paths.map(parsePattern));
  return (
    asked.some((pattern) => [...routes, ...missing].some((route) => commonPath(pattern, route) !== undefined)) ||
    OPERATIONS.some((operation) => missingOperation(backend, operation, below) !== undefined)
  );
}

function patternsOf({ pattern, fallback }: PathDefinition): readonly PathPattern[] {
  if (fallback) return [];
  const [head = "", rest] = pattern.split("*");
  const key = head
    .split("/")
    .map((segment) => (segment.startsWith(":") ? "+" : segment))
    .join("/");
  return (rest === undefined ? [key, `${key}/`] : [`${key}*`]).map(parsePattern);
}

/** Suggests a misspelt first segment, and the routes that serve a secret of this name. */
function betterPaths({ path: at, backend }: Mounted, rule: PathRule, widest: string): readonly string[] {
  const below = rule.pattern.slice(at.length);
  const quoted = (path: string): string => JSON.stringify(at + path);
  const [first = ""] = below.split("/");
  const words = backend.paths.map(({ pattern }) => pattern.split("/")[0] ?? "").filter((word) => /^\w/.test(word));
  // Only routes that read stored secrets by name can be read from a snapshot.
  const named = backend.paths.filter(({ pattern, snapshots }) => snapshots && /^\w+\/\*\w+$/.test(pattern));
  if (named.length > 0) {
    const via = (operation: "list" | "read"): string =>
      `${named.find(({ operations }) => operations[operation])?.pattern.split("*")[0]}${below}`;
    const mayList = below === "" || /[*/]$/.test(below);
    const isList = [...rule.capabilities].every((each) => each === "list" || each === "scan");
    if (isList || below === "") return [quoted(via("list"))];
    return [`${quoted(via("read"))} for the secrets`, ...(mayList ? [`${quoted(via("list"))} to list them`] : [])];
  }
  const meant = first.length > WORD_MAX ? undefined : nearest(first, words);
  const isMended = meant !== undefined && isServed(backend, meant + widest.slice(first.length));
  return isMended ? [quoted(meant + below.slice(first.length))] : [];
}
