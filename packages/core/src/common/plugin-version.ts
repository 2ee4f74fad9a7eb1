/** The versions of plugins, which follow Semantic Versioning 2.0.0. */

const NUMBERS = /^v?(\d{1,15})(?:\.(\d{1,15}))?(?:\.(\d{1,15}))?$/;
const IDENTIFIER = /^[0-9A-Za-z-]+$/;
const MAX_LENGTH = 128;

interface Version {
  readonly numbers: readonly number[];
  readonly prerelease: readonly string[];
}

/** Returns the stored spelling: `v1.2.0` for `1.2`, and nothing for nothing. Returns undefined if the text is no version. */
export function canonicalVersion(text: string): string | undefined {
  if (text === "") return "";
  const version = parse(text);
  const suffix = text.search(/[-+]/);
  return version && `v${version.numbers.join(".")}${suffix < 0 ? "" : text.slice(suffix)}`;
}

/** Orders canonical versions, the oldest first. The empty one precedes all, and the text decides between equal builds. */
export function compareVersions(left: string, right: string): number {
  const [a, b] = [parse(left), parse(right)];
  if (a === undefined || b === undefined) return compareTexts(left, right);
  const byNumber = a.numbers.map((number, i) => number - (b.numbers[i] ?? 0)).find((order) => order !== 0);
  return byNumber ?? (comparePrereleases(a.prerelease, b.prerelease) || compareTexts(left, right));
}

function parse(text: string): Version | undefined {
  if (text.length > MAX_LENGTH) return undefined;
  const [release, build] = cut(text, "+");
  const [core, prerelease] = cut(release, "-");
  const match = NUMBERS.exec(core);
  if (match === null || ![...prerelease, ...build].every((part) => IDENTIFIER.test(part))) return undefined;
  return { numbers: match.slice(1).map((digits) => Number(digits ?? 0)), prerelease };
}

/** Returns the text before the first `mark`, and the identifiers after it. */
function cut(text: string, mark: string): readonly [string, readonly string[]] {
  const at = text.indexOf(mark);
  return at < 0 ? [text, []] : [text.slice(0, at), text.slice(at + 1).split(".")];
}

/** Semantic Versioning §11: a release follows its prereleases, and a number precedes a word. */
function comparePrereleases(a: readonly string[], b: readonly string[]): number {
  if (a.length === 0 || b.length === 0) return b.length - a.length;
  const orders = a.slice(0, b.length).map((part, i) => compareIdentifiers(part, b[i] ?? ""));
  return orders.find((order) => order !== 0) ?? a.length - b.length;
}

function compareIdentifiers(a: string, b: string): number {
  const [isNumberA, isNumberB] = [/^\d+$/.test(a), /^\d+$/.test(b)];
  if (isNumberA && isNumberB) return Number(BigInt(a) - BigInt(b));
  return Number(isNumberB) - Number(isNumberA) || compareTexts(a, b);
}

function compareTexts(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}

/** True for a version that Vault's clients take for a built-in one. */
export function isBuiltInVersion(version: string): boolean {
  return version.split("+")[1]?.split(".").includes("builtin") === true;
}
