/** The parts of Go's packages `strings` and `encoding` that several sets of functions share. */
import { createHash } from "node:crypto";
import type { Budget } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { type Functions, fn, type TemplateFunction } from "../values/function.ts";
import { textOf, trimWhere } from "../values/text.ts";

/** Go maps one character to one, so "ß" stays. */
export function toUpper(text: string): string {
  return text.replace(/[a-z]+|\P{ASCII}/gu, (part) =>
    part.toUpperCase().length === part.length ? part.toUpperCase() : part,
  );
}

export function toLower(text: string): string {
  return text.replace(/[A-Z]+|\P{ASCII}/gu, (part) => part.toLowerCase().slice(0, part.length));
}

export function trimSpace(text: string): string {
  return trimWhere(text, "both", (character) => /\p{White_Space}/u.test(character));
}

/** Splits as `strings.Split` does: an empty separator splits into characters. */
export function split(text: string, separator: string, budget: Budget): string[] {
  budget.spend(0, 4 * text.length);
  return separator === "" ? Array.from(text) : text.split(separator);
}

export function join(parts: readonly string[], separator: string, budget: Budget): string {
  for (const part of parts) budget.spend(0, part.length + separator.length);
  return parts.join(separator);
}

export function replaceAll(text: string, { from, to }: { from: string; to: string }, budget: Budget): string {
  const parts = split(text, from, budget);
  return join(from === "" ? ["", ...parts, ""] : parts, to, budget);
}

export function repeat(text: string, count: bigint, budget: Budget): string {
  if (count < 0) throw new FunctionError("the count must not be negative");
  budget.spend(0, text.length * Number(count));
  return text === "" ? "" : text.repeat(Number(count));
}

/** Accepts only padded base64, with line breaks anywhere. Node's own decoder skips what it does not know. */
export function decodeBase64(text: string): string {
  const joined = text.replace(/[\r\n]/g, "");
  if (joined.length % 4 !== 0 || /[^A-Za-z\d+/]/.test(joined.replace(/==?$/, ""))) {
    throw new FunctionError("the text is not valid base64");
  }
  return textOf(Buffer.from(joined, "base64"));
}

export function hexDigest(algorithm: string): TemplateFunction {
  return fn(["bytes"], (_call, bytes) => createHash(algorithm).update(bytes).digest("hex"));
}

export const TRIM_CHARACTERS: TemplateFunction = fn(["string", "string"], (_call, characters, text) => {
  const dropped = new Set(characters);
  return trimWhere(text, "both", (character) => dropped.has(character));
});

export const TRIM_AFFIXES: Functions = {
  trimPrefix: fn(["string", "string"], (_call, prefix, text) =>
    text.startsWith(prefix) ? text.slice(prefix.length) : text,
  ),
  trimSuffix: fn(["string", "string"], (_call, suffix, text) =>
    text.endsWith(suffix) ? text.slice(0, text.length - suffix.length) : text,
  ),
};
