/** Reads the values in the text of a policy. The functions throw `PolicyParseError` for a value of another type. */
import {
  bareCrAsBlank,
  type HclEntry,
  HclError,
  type HclNode,
  type HclObject,
  type Position,
  parseHcl,
} from "@strongroom/hcl";
import { parseDuration } from "@strongroom/runtime/duration";
import { PolicyParseError } from "./errors.ts";

type RefusalClass = new (problem: string, at: Position) => Error;

/**
 * Parses a policy as it is stored. A write stores each line end as LF or CRLF, so a bare CR is only in a text that was
 * stored unchanged, as Vault does. It stays a blank, or else the rest of a comment would turn into rules.
 */
export function parseStored(text: string, Refusal: RefusalClass): HclObject {
  return readHcl(() => parseHcl(bareCrAsBlank(text)), Refusal);
}

/** Runs `read`, and throws a mistake in the syntax as a `Refusal`. */
export function readHcl<T>(read: () => T, Refusal: RefusalClass): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof HclError ? new Refusal(error.problem, error.at) : error;
  }
}

/** Returns a block's members by key. Throws for unknown and repeated keys. */
export function membersOf(
  where: string,
  entries: readonly HclEntry[],
  known: readonly string[],
  notEnforced: readonly string[] = [],
): ReadonlyMap<string, HclEntry> {
  const members = new Map<string, HclEntry>();
  for (const entry of entries) {
    const { key, at } = entry;
    const refusal = (problem: string): Error => new PolicyParseError(`${where}: ${problem}`, at);
    if (notEnforced.includes(key)) {
      throw refusal(`this server does not enforce ${key}, so the rule would grant more than intended`);
    }
    if (!known.includes(key)) throw refusal(`unknown key ${quote(key)}; use ${known.join(", ")}`);
    if (members.has(key)) throw refusal(`${key} is given twice`);
    members.set(key, entry);
  }
  return members;
}

export function objectsOf(node: HclNode, wanted: string): readonly HclObject[] {
  if (node.kind === "object") return [node];
  if (node.kind !== "list") throw new PolicyParseError(wanted, node.at);
  return node.items.map((item) => {
    if (item.kind !== "object") throw new PolicyParseError(wanted, item.at);
    return item;
  });
}

export function stringsOf({ key, value }: HclEntry): readonly { readonly value: string; readonly at: Position }[] {
  if (value.kind !== "list") throw new PolicyParseError(`${key} must be a list of strings`, value.at);
  return value.items.map((item) => {
    if (item.kind !== "string") throw new PolicyParseError(`${key} must be a list of strings`, item.at);
    return item;
  });
}

export function textOf({ key, value }: HclEntry): string {
  if (value.kind !== "string") throw new PolicyParseError(`${key} must be a string`, value.at);
  return value.value;
}

/** In whole seconds. Less than one second is rejected, since 0 means "no limit". */
export function secondsOf(entry: HclEntry | undefined): number {
  if (entry === undefined) return 0;
  const { key, value } = entry;
  const text = value.kind === "string" ? value.value : value.kind === "number" ? String(value.value) : "?";
  const seconds = parseDuration(text);
  if (seconds === undefined || seconds < 0 || (seconds === 0 && /[1-9]/.test(text))) {
    throw new PolicyParseError(`${key} must be a duration of whole seconds such as "90s" or "1h"`, value.at);
  }
  return seconds;
}

/** For error messages: shortened, since the text comes from a client. */
export function quote(text: string): string {
  return JSON.stringify(text.length > 120 ? `${text.slice(0, 120)}…` : text);
}
