/**
 * Applies the conditions of a query in three steps, each dearer than the one before: a search for bytes across many
 * lines, a look at the text of one line, and a test of the parsed record. Only the last step is exact.
 */

import { Networks, present } from "@strongroom/runtime";
import { isExactPath, pathMatcher } from "@strongroom/runtime/typed-path";
import { logTimeOf } from "../record/log-time.ts";
import { quote } from "../record/quote.ts";
import { type ClientNames, isNamed, literalNames } from "./client-names.ts";
import { foundRequest, mayHaveValue, principalOf, type SearchedRecord, writtenVersionOf } from "./found-request.ts";
import { MOVE_MARGIN_MS, OtherNameIndex, recordedEnds } from "./other-names.ts";
import { type Condition, conditionsOf } from "./terms.ts";
import type { FoundRequest, SearchQuery } from "./types.ts";

/** Matches only if the namespace and the path are printable ASCII without escapes. */
const PLACE = /"namespace":\{"id":"(\w+)"(?:,"path":"([ !#-[\]-~]*)")?\},"path":"([ !#-[\]-~]*)"/y;
const NAMESPACE = '"namespace":{';
const ADDRESS = '"remote_address":"';
const ADDRESSES_CACHED = 10_000;
/** With more names of a client, or more texts of paths, parsing each line is cheaper than searching it for each name. */
const NAMES_SEARCHED_MAX = 16;

export class Selection {
  /** Each selected line contains one of these, which may be empty. */
  readonly needles: readonly Buffer[];
  /** Each selected line also contains one of these names of the client, unless the list is empty. */
  readonly clientTexts: readonly string[];
  readonly #query: SearchQuery;
  readonly #tenantPath: string;
  readonly #tenantIds: ReadonlySet<string> | undefined;
  readonly #isAsked: (path: string) => boolean;
  readonly #isAlsoRead: (path: string) => boolean;
  readonly #otherNames: OtherNameIndex;
  /** Each selected line also contains one text of each list, as Latin-1. */
  readonly #texts: readonly (readonly string[])[];
  readonly #names: ClientNames | undefined;
  readonly #networks: Networks;
  readonly #admitted = new Map<string, boolean>();

  constructor(query: SearchQuery) {
    const { path, alsoAt = [], alsoRead = [], tenant, requestId, client, errors, operations } = query;
    this.#query = query;
    this.#tenantPath = tenant?.path ?? "";
    this.#tenantIds = tenant && new Set(tenant.ids);
    this.#isAsked = matcherOfAll([path, ...alsoAt]);
    this.#isAlsoRead = matcherOfAll(alsoRead);
    this.#otherNames = new OtherNameIndex(query.otherNames);
    this.#networks = present(Networks.parse(query.addresses), "the query was checked");
    this.#names = query.names ?? (client === "" ? undefined : literalNames(client, this.#tenantPath));
    this.clientTexts = this.#names === undefined ? [] : textsOf(this.#names);
    const [first = [""], ...others] = [
      requestId === "" ? [] : [quote(requestId).slice(0, -1)],
      this.clientTexts,
      errors ? ['"error'] : [],
      operations.length === 1 && !query.withWrites ? [`"operation":"${operations[0]}"`] : [],
    ].filter((texts) => texts.length > 0);
    const paths = [path, ...alsoAt, ...alsoRead, ...recordedEnds(query.otherNames)];
    const ofPath = requestId === "" ? needlesOfAll(paths) : undefined;
    this.needles = (ofPath ?? first).map((text) => Buffer.from(text));
    this.#texts = (ofPath ? [first, ...others] : others).map((texts) =>
      texts.map((text) => Buffer.from(text).toString("latin1")),
    );
  }

  /** The conditions on its terms that each selected record meets. */
  conditions(): readonly Condition[] {
    return conditionsOf(this.#query, this.#names);
  }

  /** False only if `take` would refuse the record. `line` is its bytes as Latin-1. */
  mayTake(line: string): boolean {
    PLACE.lastIndex = line.indexOf(NAMESPACE);
    const [, id, namespace = "", path] = PLACE.exec(line) ?? [];
    if (
      path !== undefined &&
      !(this.#isVisible(id) && this.#mayHavePath((namespace + path).slice(this.#tenantPath.length)))
    )
      return false;
    if (!this.#texts.every((texts) => texts.some((text) => line.includes(text)))) return false;
    if (this.#query.addresses.length === 0) return true;
    // Metadata and data may have a member of the same name.
    for (let at = line.indexOf(ADDRESS); at >= 0; at = line.indexOf(ADDRESS, at + 1)) {
      const start = at + ADDRESS.length;
      if (this.#admits(line.slice(start, line.indexOf('"', start)))) return true;
    }
    return false;
  }

  take(record: SearchedRecord): FoundRequest | undefined {
    const version = this.#query.withWrites ? writtenVersionOf(record) : undefined;
    if (version === undefined) return this.#take(record);
    const found = this.#take({ ...record, request: { ...record.request, operation: "read" } });
    return found && { ...found, operation: record.request?.operation ?? "", version };
  }

  #take(record: SearchedRecord): FoundRequest | undefined {
    const { operations, requestId, errors, only } = this.#query;
    const found = this.#withPresentPaths(foundRequest(record, this.#tenantPath));
    const isTaken =
      this.#isVisible(record.request?.namespace?.id) &&
      this.#hasPath(found.path, found.operation) &&
      this.#hasClient(record) &&
      (only !== "untraced" || (found.created !== "" && record.response?.auth?.lineage === undefined)) &&
      (!only?.startsWith("read") || mayHaveValue(found)) &&
      (operations.length === 0 || operations.includes(found.operation)) &&
      (requestId === "" || found.request_id === requestId || found.request_id.startsWith(`${requestId}.`)) &&
      (!errors || found.error !== "") &&
      this.#admits(found.address);
    return isTaken ? found : undefined;
  }

  /**
   * True if a record that `take` refused stands for requests that it might have selected. A count has no paths or
   * operations, and may lack the namespace and the client too. A shortened record has only its path and operation.
   */
  mayHide(record: SearchedRecord): boolean {
    const { request, shortened } = record;
    const { path, alsoAt = [], only, operations, addresses } = this.#query;
    if (shortened === true) {
      const hasOperation = operations.length === 0 || operations.includes(request?.operation ?? "");
      return (
        hasOperation &&
        (this.#mayHavePath(request?.path ?? "") || [path, ...alsoAt].some((each) => each.endsWith(`/${request?.path}`)))
      );
    }
    if (only !== undefined) return false;
    const address = request?.remote_address ?? "other";
    if (addresses.length > 0 && address !== "other" && !this.#admits(address)) return false;
    return request?.namespace === undefined || (this.#isVisible(request.namespace.id) && this.#hasClient(record));
  }

  #hasClient(record: SearchedRecord): boolean {
    return this.#names === undefined || isNamed(this.#names, principalOf(record));
  }

  #isVisible(namespaceId: string | undefined): boolean {
    return this.#tenantIds?.has(namespaceId ?? "") ?? true;
  }

  #hasPath(path: string, operation: string): boolean {
    return this.#isAsked(path) || (operation === "read" && this.#isAlsoRead(path));
  }

  /** True if the path is selected for some operation, at some time. */
  #mayHavePath(path: string): boolean {
    return this.#hasPath(path, "read") || this.#otherNames.presentPaths(path).length > 0;
  }

  /** A request keeps its path if the query selects that. */
  #withPresentPaths(found: FoundRequest): FoundRequest {
    const { path, operation } = found;
    const all = this.#otherNames.presentPaths(path, operation, logTimeOf(found));
    const others = all.filter((each) => each.insideMs >= -MOVE_MARGIN_MS && this.#isAsked(each.path));
    const [best] = others;
    if (best === undefined) return found;
    const paths = others.map((each) => each.path);
    if (!this.#isAsked(path))
      return { ...found, path: best.path, recorded_path: path, present_paths: [...new Set(paths)] };
    // Near a move, the request may also be one for the secret that has the path now.
    const movedMs = best.isCopy ? -Infinity : best.insideMs;
    if (movedMs <= MOVE_MARGIN_MS) paths.splice(movedMs < 0 ? 0 : 1, 0, path);
    return { ...found, present_paths: [...new Set(paths)] };
  }

  #admits(address: string): boolean {
    return this.#admitted.getOrInsertComputed(address, () => {
      if (this.#admitted.size >= ADDRESSES_CACHED) this.#admitted.clear();
      return this.#networks.admit(address);
    });
  }
}

function matcherOfAll(asked: readonly string[]): (path: string) => boolean {
  const [exact, patterns] = [new Set(asked), asked.filter((each) => !isExactPath(each)).map(pathMatcher)];
  return (path) => exact.has(path) || patterns.some((matches) => matches(path));
}

/** Leaves out the quotes: a token's id is the start of an HMAC, and a role's name the end of a path. */
function textsOf({ tokens, entityIds, roles, displayNames, roleNames }: ClientNames): readonly string[] {
  const names = [...tokens, ...entityIds, ...roles, ...displayNames, ...roleNames.map(({ name }) => name)];
  const texts = new Set(names.map((name) => quote(name).slice(1, -1)));
  return texts.size > NAMES_SEARCHED_MAX ? [] : [...texts];
}

function needlesOfAll(paths: readonly string[]): readonly string[] | undefined {
  const needles = new Set(paths.flatMap((path) => needlesOf(path) ?? ""));
  return needles.has("") || needles.size > NAMES_SEARCHED_MAX ? undefined : [...needles];
}

/** A namespace may end after any segment of the path, so only a single segment is sure to appear as it is. */
function needlesOf(path: string): readonly string[] | undefined {
  const segment = path.split(/[/*]/).findLast((text) => text !== "" && text !== "+");
  if (segment === undefined) return undefined;
  const text = quote(segment).slice(1, path.endsWith(segment) ? undefined : -1);
  // The search stops at each occurrence of a needle's first byte, and records have far fewer slashes than letters.
  return path[path.lastIndexOf(segment) - 1] === "/" ? [`/${text}`, `/"},"path":"${text}`] : [text];
}
