/** consul-template's functions on strings. The string that they work on is the last argument. */
import { FunctionError } from "../errors.ts";
import { print } from "../format/print.ts";
import {
  join,
  repeat,
  replaceAll,
  split,
  TRIM_AFFIXES,
  TRIM_CHARACTERS,
  toLower,
  toUpper,
  trimSpace,
} from "../helpers/strings.ts";
import { RFC_3339, Time, type World } from "../helpers/time.ts";
import type { WithPattern } from "../sprig/patterns.ts";
import { type Call, type Functions, fn, Inclusion, variadic } from "../values/function.ts";
import { StringMap } from "../values/value.ts";

/** A word goes on over digits, underscores and a single apostrophe, full stop or colon. */
const WORD = /(\p{L})((?:[\p{L}\p{N}\p{M}_]|['.:’](?=[\p{L}\p{N}_]))*)/gu;

/** The library takes 4 MiB, and most agents never need it. */
export const withLoadedPattern: WithPattern = async (source, budget, use) => {
  const { Pattern } = await import("../helpers/pattern.ts");
  return use(new Pattern(source, budget));
};

export const TEXT_FUNCTIONS: Functions<World> = {
  ...TRIM_AFFIXES,
  trim: TRIM_CHARACTERS,
  trimSpace: fn(["string"], (_call, text) => trimSpace(text)),
  toLower: fn(["string"], (_call, text) => toLower(text)),
  toUpper: fn(["string"], (_call, text) => toUpper(text)),
  toTitle: fn(["string"], (_call, text) =>
    text.replace(WORD, (_word, first: string, rest: string) => toUpper(first) + rest),
  ),
  indent: fn(["int", "string"], ({ budget }, width, text) =>
    split(text, "\n", budget)
      .map((line) => (line === "" ? "" : repeat(" ", width, budget) + line))
      .join("\n"),
  ),
  join: fn(["string", "list"], ({ budget }, separator, items) =>
    join(
      items.map((item) => print(item, budget)),
      separator,
      budget,
    ),
  ),
  split: fn(["string", "string"], ({ budget }, separator, text) =>
    trimSpace(text) === "" ? [] : split(trimSpace(text), separator, budget),
  ),
  splitToMap: fn(["string", "string", "string"], ({ budget }, betweenPairs, inPair, text) => {
    const map = new StringMap();
    for (const pair of split(trimSpace(text), betweenPairs, budget)) {
      const at = pair.indexOf(inPair);
      if (at >= 0 && pair !== "") map.set(pair.slice(0, at), pair.slice(at + inPair.length));
    }
    return map;
  }),
  replaceAll: fn(["string", "string", "string"], ({ budget }, from, to, text) =>
    replaceAll(text, { from, to }, budget),
  ),
  regexMatch: fn(["string", "string"], ({ budget }, source, text) =>
    withLoadedPattern(source, budget, (pattern) => pattern.test(text)),
  ),
  regexReplaceAll: fn(["string", "string", "string"], ({ budget }, source, replacement, text) =>
    withLoadedPattern(source, budget, (pattern) => pattern.replaceAll(text, replacement)),
  ),
  timestamp: variadic([], "string", ({ context }: Call<World>, ...layouts) => {
    const [layout = RFC_3339, ...others] = layouts;
    if (others.length > 0) throw new FunctionError("it takes at most one layout");
    const nowMs = context.clock.wallMs();
    return layout === "unix" ? String(Math.floor(nowMs / 1000)) : new Time(nowMs).format(layout);
  }),
  executeTemplate: variadic(["string"], "any", (_call, name, ...data) => {
    if (data.length > 1) throw new FunctionError("it takes a name and at most one value");
    return new Inclusion(name, data[0] ?? null);
  }),
};
