/** `sys/import-record/gaps/…`: what imports have left at the old server, in a namespace and below it. */
import {
  enterNamespace,
  GapRows,
  inNamespace,
  isBehindSeal,
  type Namespace,
  namespaceOf,
  type StoredGap,
} from "@strongroom/core/common";
import { type ConditionSource, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { requestCommands } from "@strongroom/core/pipeline";
import { invalid, type JsonNode, type JsonValue, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { Services } from "./bridged-mounts.ts";
import { dependenceIn, eachNamespace, type Gap, openBridges, storedGaps } from "./dependence.ts";
import { IMPORT_GAPS } from "./import-conditions.ts";
import { hasImportRecord } from "./import-record.ts";

/** A gap changes two rows, and a command has room for about 4,000. */
const GAPS_PER_COMMAND = 500;
const MAX_TEXT_LENGTH = 8192;

export function gapPaths(services: Services): readonly SystemPath[] {
  return [listPath(services), storePath(services), dismissPath(services)];
}

function listPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "import-record/gaps/list",
    access: "sudo",
    effect: "none",
    run: "effect",
    conditions: gapConditions(services),
    operations: {
      update: {
        summary: "List the stored gaps, also the mended and the dismissed ones.",
        async handler({ namespace, request, pacer }) {
          const gaps: JsonValue[] = [];
          await requestCommands(services.dependencies.store, namespace, { ...request, pacer }).read((tx) =>
            eachNamespace(services, tx, async (prefix) => {
              const rows = new GapRows(services.namespaceKeys, tx);
              for (const { path, state, reason, source } of [
                ...(await rows.all("open")),
                ...(await rows.all("closed")),
              ])
                gaps.push({ path: prefix + path, state, reason, source });
            }),
          );
          return { kind: "data", data: { gaps } };
        },
      },
    },
    synopsis: "The gaps that imports have stored.",
    description: "`sys/bridge` shows the open ones, with those that follow from imported users, roles and keys.",
  });
}

function storePath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "import-record/gaps/store",
    access: "sudo",
    effect: "session",
    fields: {
      source: { type: "string", description: "The server that was imported from.", default: "" },
      open: { type: "json", size: "body", description: "Objects with path, reason and mended_by." },
      mended: { type: "string-slice", size: "body", description: "The paths of gaps that the import has mended." },
      withdrawn: { type: "string-slice", size: "body", description: "The paths of gaps that it no longer finds." },
    },
    operations: {
      update: {
        summary: "Store the gaps of an import.",
        async handler({ transaction: tx, nowMs }, fields) {
          const open = parseGaps(fields.get("open"));
          const [mended, withdrawn] = [fields.get("mended") ?? [], fields.get("withdrawn") ?? []];
          if (open.length + mended.length + withdrawn.length > GAPS_PER_COMMAND) {
            throw invalid(`a request takes at most ${GAPS_PER_COMMAND} gaps`);
          }
          const common = { source: fields.get("source"), sinceMs: Math.floor(nowMs) };
          for (const path of withdrawn) await change(services, tx, path, undefined);
          for (const path of mended) await change(services, tx, path, { ...common, state: "mended", reason: "" });
          for (const { path, ...gap } of open) await change(services, tx, path, { ...common, ...gap, state: "open" });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Store what `strongroom import` has left at the old server.",
    description: "A later write to a gap's path mends it, if it has one of the fields in `mended_by`.",
  });
}

function dismissPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "import-record/gaps/dismiss",
    access: "sudo",
    effect: "session",
    run: "effect",
    fields: {
      paths: { type: "string-slice", size: "large", description: "Paths of gaps, or folders with a slash at the end." },
    },
    operations: {
      update: {
        summary: "Dismiss gaps.",
        async handler({ namespace, request, pacer, nowMs }, fields) {
          const names = fields.get("paths") ?? [];
          if (names.length === 0) throw invalid("paths must name a gap");
          const commands = requestCommands(services.dependencies.store, namespace, { ...request, pacer });
          const found: { readonly home: Namespace; readonly name: string; readonly gap: Gap }[] = [];
          await commands.read((tx) => {
            return eachNamespace(services, tx, async (prefix, home) => {
              for (const gap of (await dependenceIn(services, tx, nowMs)).gaps)
                if (names.some((name) => isNamed(name, prefix + gap.path)))
                  found.push({ home, name: prefix + gap.path, gap });
            });
          });
          const unknown = names.find((name) => !found.some((each) => isNamed(name, each.name)));
          if (unknown !== undefined) throw refused(`${unknown} names no gap: \`strongroom bridge status\` lists them`);
          for (const [home, all] of Map.groupBy(found, (each) => each.home)) {
            for (let at = 0; at < all.length; at += GAPS_PER_COMMAND) {
              await commands.write(async (tx) => {
                const rows = new GapRows(services.namespaceKeys, enterNamespace(tx, home));
                for (const { path, reason } of all.slice(at, at + GAPS_PER_COMMAND).map(({ gap }) => gap)) {
                  const stored = rows.find("open", path) ?? { path, reason, source: "" };
                  rows.write({ ...stored, state: "dismissed", sinceMs: Math.floor(nowMs) });
                  await tx.pacer.step();
                }
              });
            }
          }
          return { kind: "data", data: { dismissed: [...new Set(found.map(({ name }) => name))].sort() } };
        },
      },
    },
    synopsis: "Accept that something stays at the old server.",
    description: "A later import opens such a gap again only if its reason has changed.",
  });
}

function gapConditions(services: Services): ConditionSource {
  return {
    kinds: [IMPORT_GAPS],
    namespaced: true,
    async search({ tx, nowMs, viewer, add }) {
      const isImported = (namespace: Namespace | undefined): boolean =>
        namespace !== undefined &&
        (inNamespace(tx, namespace, () => hasImportRecord(services, tx)) || isImported(namespace.parent));
      await eachNamespace(services, tx, async (prefix, namespace) => {
        const bridges = await openBridges(services, tx, nowMs);
        const failures = bridges.flatMap<Gap>(([path, { problems }]) =>
          problems.length === 0 ? [] : { path, reason: `mend or close its bridge: ${problems[0]}`, bridged: false },
        );
        // Records and bridges exist only during a move, so a cluster in its ordinary life reads no users or entities here.
        const isMoving = bridges.length > 0 || isImported(namespace);
        const gaps = isMoving ? (await dependenceIn(services, tx, nowMs)).gaps : await storedGaps(services, tx);
        for (const { path, reason, sinceMs } of [...failures, ...gaps]) {
          if (viewer.may("read", prefix + path)) add(IMPORT_GAPS, { name: prefix + path, detail: reason, sinceMs });
          await tx.pacer.step();
        }
      });
    },
  };
}

/**
 * Stores a gap in the innermost namespace of its path, or withdraws it. An earlier import may have stored it further out,
 * while that namespace was missing or sealed.
 */
async function change(
  { namespaces, namespaceKeys }: Services,
  tx: Transaction,
  path: string,
  gap: Omit<StoredGap, "path"> | undefined,
): Promise<void> {
  if (path === "" || path.length > MAX_TEXT_LENGTH)
    throw invalid(`a path must have 1 to ${MAX_TEXT_LENGTH} characters`);
  const tree = namespaces.tree(tx, "read");
  const rowsIn = (namespace: Namespace): GapRows => inNamespace(tx, namespace, () => new GapRows(namespaceKeys, tx));
  let [home, rest] = [namespaceOf(tx), path];
  for (let end = rest.indexOf("/") + 1; end > 1; end = rest.indexOf("/") + 1) {
    const child = tree.at(home.path + rest.slice(0, end));
    if (child === undefined || child.closing || isBehindSeal(child)) break;
    rowsIn(home).withdraw(rest);
    [home, rest] = [child, rest.slice(end)];
  }
  const rows = rowsIn(home);
  if (gap === undefined) rows.withdraw(rest);
  else rows.write({ ...gap, path: rest, sinceMs: rows.find("open", rest)?.sinceMs ?? gap.sinceMs });
  await tx.pacer.step();
}

function isNamed(name: string, path: string): boolean {
  return name.endsWith("/") ? `${path}/`.startsWith(name) : path === name;
}

function parseGaps(list: JsonNode | undefined): readonly Pick<StoredGap, "mendedBy" | "path" | "reason">[] {
  if (list !== undefined && list.kind !== "array") throw invalid("open must be a list");
  return (list?.elements() ?? []).map((node) => {
    const [path, reason, fields] = [node.at("path")?.asString(), node.at("reason")?.asString(), node.at("mended_by")];
    if (path === undefined || reason === undefined) throw invalid("each gap needs the texts path and reason");
    const mendedBy = fields?.kind === "array" ? fields.elements().flatMap((name) => name.asString() ?? []) : undefined;
    return { path, reason: reason.slice(0, MAX_TEXT_LENGTH), ...(mendedBy && { mendedBy }) };
  });
}
