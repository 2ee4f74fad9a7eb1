/** Turns the mends of an open object into one command, which changes nothing else of the object. */
import { hasValue, type Mend, matches, type NewValue, type OpenSetting, type RouteEntry } from "@strongroom/catalogue";
import { shellWord } from "../shares/shell-word.ts";

type Members = Readonly<Record<string, unknown>>;

export interface OpenRead {
  readonly route: RouteEntry;
  readonly path: string;
  readonly data: Members;
  /** They all have the same `mendedAt`. */
  readonly rules: readonly OpenSetting[];
  /** The command goes to Vault or OpenBao. */
  readonly isVault: boolean;
}

export interface MendCommand {
  /** One line for a POSIX shell. */
  readonly command: string;
  /** The variables of the shell that it needs, each with its meaning. The shell refuses the command without them. */
  readonly variables: Readonly<Record<string, string>>;
}

/** The value of a field, or the way in which the operator gives it. */
type Input =
  | { readonly kind: "value"; readonly value: unknown }
  | { readonly kind: "choice"; readonly meaning: string; readonly isJson: boolean }
  | { readonly kind: "secret" };

/** What reads show in place of a password inside a text. */
const MASK = /\(hidden\)|x{5}|\*{5}/;
/** Characters that a terminal would not show as they are. */
const UNPRINTABLE = /[\p{C}\u2028\u2029]/gu;

/** `flags` name the server and the namespace. */
export function mendCommand(read: OpenRead, flags: readonly string[]): MendCommand {
  const { route, path, data, rules, isVault } = read;
  const hasPatch = route.operations.includes("patch");
  const patches = hasPatch && (!isVault || rules.every(({ vault }) => vault?.patches));
  const replaces = !patches && (route.rewrite ?? (hasPatch ? "whole" : "given")) === "whole";
  const mends = rules.flatMap((rule) => mendsOf(rule, data));
  const kept = replaces ? settingsIn(read) : rules.flatMap(({ keeps = [] }) => keeps);
  const inputs = new Map<string, Input>();
  for (const [name, value] of mends.flatMap(({ set }) => Object.entries(set)))
    inputs.set(name, inputOf(value, data, inputs.get(name)));
  for (const name of kept)
    if (!inputs.has(name) && (data[name] ?? undefined) !== undefined) inputs.set(name, copied(data[name]));
  if (replaces || mends.some(({ needsSecrets }) => needsSecrets))
    for (const name of secretsOf(read)) inputs.set(name, { kind: "secret" });

  const mendedAt = rules[0]?.mendedAt;
  const target = mendedAt === undefined ? path : `${path}/${mendedAt}`;
  const parts = [...inputs].map(([name, input]) => wordsOf(name, input));
  const words = [
    "strongroom",
    patches ? "patch" : "write",
    ...flags.map(shellWord),
    ...parts.flatMap(({ flag }) => flag ?? []),
    ...(target.startsWith("-") ? ["--"] : []),
    // The command trims white space, unless a slash follows it.
    shellWord(target === target.trimEnd() ? target : `${target}/`),
    ...parts.flatMap(({ argument }) => argument ?? []),
  ];
  const choices = [...inputs].flatMap(([name, input]) =>
    input.kind === "choice" ? [[variableOf(name), input.meaning] as const] : [],
  );
  return { command: words.join(" "), variables: Object.fromEntries(choices) };
}

function mendsOf({ mends }: OpenSetting, data: Members): readonly Mend[] {
  const matching = mends.filter(({ when }) => when !== undefined && matches(when, data));
  return matching.length > 0 ? matching : mends.filter(({ when }) => when === undefined);
}

function settingsIn({ route, data }: OpenRead): readonly string[] {
  return Object.keys(data).filter((name) => !route.object?.computed?.includes(name));
}

function secretsOf({ route, data }: OpenRead): readonly string[] {
  return Object.entries(route.fields ?? {})
    .filter(([, { secret, shownBy }]) => secret && shownBy !== false && (!shownBy || hasValue(data[shownBy])))
    .map(([name]) => name);
}

/** `earlier` is what another mend has made of the same field. */
function inputOf(value: NewValue, data: Members, earlier: Input | undefined): Input {
  if (typeof value !== "object") return { kind: "value", value };
  if ("choice" in value) return { kind: "choice", meaning: value.choice, isJson: value.isJson === true };
  const shown = value.from.split(".").reduce<unknown>((inner, step) => (inner as Members | undefined)?.[step], data);
  const source = earlier ?? copied(shown);
  if (source.kind !== "value" || value.replace === undefined) return source;
  return { kind: "value", value: JSON.parse(replacedInAnyCase(JSON.stringify(source.value), ...value.replace)) };
}

function replacedInAnyCase(text: string, part: string, by: string): string {
  // Other letters may change their length.
  const lowered = (each: string): string => each.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
  const pieces: string[] = [];
  let start = 0;
  for (const { length } of lowered(text).split(lowered(part))) {
    pieces.push(text.slice(start, start + length));
    start += length + part.length;
  }
  return pieces.join(by);
}

/** Writing a masked text back would replace its password. */
function copied(value: unknown): Input {
  return typeof value === "string" && MASK.test(value) && !value.includes("-----BEGIN")
    ? { kind: "secret" }
    : { kind: "value", value };
}

function wordsOf(name: string, input: Input): { readonly flag?: string; readonly argument?: string } {
  if (input.kind === "secret") return { flag: `-ask=${name}` };
  const asJson = { flag: `-json=${name}` };
  if (input.kind === "choice") return { ...(input.isJson && asJson), argument: `${name}="\${${variableOf(name)}:?}"` };
  const { value } = input;
  // The command takes a leading @ for a file, a dash for its input, and a backslash for an escape.
  const isPlain =
    typeof value === "string" ? value.search(UNPRINTABLE) < 0 && !/^[@\\-]/.test(value) : typeof value !== "object";
  if (isPlain) return { argument: shellWord(`${name}=${String(value)}`) };
  return { ...asJson, argument: shellWord(`${name}=${JSON.stringify(value).replaceAll(UNPRINTABLE, escaped)}`) };
}

function escaped(character: string): string {
  return character.replaceAll(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

function variableOf(field: string): string {
  return `NEW_${field.toUpperCase()}`;
}
