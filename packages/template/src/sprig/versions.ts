/**
 * Sprig's semantic versions. Its ranges differ from npm's: they have commas and `!=`, and one prerelease in a range
 * admits all prereleases.
 */
import { FunctionError } from "../errors.ts";
import { type Functions, fn, StructWithMethods } from "../values/function.ts";

const MAX_LENGTH = 512;
const VERSION =
  /^v?([\dxX*]{1,19})(?:\.([\dxX*]{1,19}))?(?:\.([\dxX*]{1,19}))?(?:-([\dA-Za-z.-]+))?(?:\+([\dA-Za-z.-]+))?$/;

class Version extends StructWithMethods {
  /** The numbers before the first one that is missing or a wildcard. */
  readonly given: readonly bigint[];
  readonly prerelease: string;
  readonly #metadata: string;
  readonly #original: string;

  constructor(text: string, { allowsWildcards = false } = {}) {
    super("*semver.Version", {});
    const [all, major, minor, patch, prerelease = "", metadata = ""] =
      (text.length <= MAX_LENGTH && VERSION.exec(text)) || [];
    const parts = [major, minor, patch].filter((part) => part !== undefined);
    const valid = allowsWildcards ? /^(?:\d+|[xX*])$/ : /^\d+$/;
    const hasGap = [prerelease, metadata].some((one) => one !== "" && one.split(".").includes(""));
    if (all === undefined || hasGap || !parts.every((part) => valid.test(part))) {
      throw new FunctionError(allowsWildcards ? "the range is invalid" : "the text is not a semantic version");
    }
    const wildcard = parts.findIndex((part) => /\D/.test(part));
    this.given = parts.slice(0, wildcard < 0 ? undefined : wildcard).map(BigInt);
    this.prerelease = prerelease;
    this.#metadata = metadata;
    this.#original = text;
  }

  number(index: number): bigint {
    return this.given[index] ?? 0n;
  }

  /** Compares the first `count` numbers. */
  compareNumbers(other: Version, count: number): number {
    return (
      [0, 1, 2]
        .slice(0, count)
        .map((i) => order(this.number(i), other.number(i)))
        .find(Boolean) ?? 0
    );
  }

  compare(other: Version): number {
    return this.compareNumbers(other, 3) || comparePrereleases(this.prerelease, other.prerelease);
  }

  override text(): string {
    const numbers = [0, 1, 2].map((i) => this.number(i)).join(".");
    return `${numbers}${this.prerelease && `-${this.prerelease}`}${this.#metadata && `+${this.#metadata}`}`;
  }

  override marshalText(): string {
    return this.text();
  }

  override methods(): Functions {
    const comparing = (result: (sign: number) => boolean | bigint) =>
      fn(["any"], (_call, other) => {
        if (!(other instanceof Version)) throw new FunctionError("the value is not a result of semver");
        return result(this.compare(other));
      });
    return {
      Major: fn([], () => this.number(0)),
      Minor: fn([], () => this.number(1)),
      Patch: fn([], () => this.number(2)),
      Prerelease: fn([], () => this.prerelease),
      Metadata: fn([], () => this.#metadata),
      Original: fn([], () => this.#original),
      String: fn([], () => this.text()),
      Compare: comparing(BigInt),
      Equal: comparing((sign) => sign === 0),
      LessThan: comparing((sign) => sign < 0),
      GreaterThan: comparing((sign) => sign > 0),
    };
  }
}

export const VERSION_FUNCTIONS: Functions = {
  semver: fn(["string"], (_call, text) => new Version(text)),
  semverCompare: fn(["string", "string"], ({ budget }, range, text) => {
    if (range.length > MAX_LENGTH) throw new FunctionError(`a range has at most ${MAX_LENGTH} characters`);
    budget.spend(range.length);
    const version = new Version(text);
    return range
      .split("||")
      .map(conditionsOf)
      .some(
        (all) =>
          (version.prerelease === "" || all.some(({ bound }) => bound.prerelease !== "")) &&
          all.every((condition) => meets(version, condition)),
      );
  }),
};

interface Condition {
  readonly operator: string;
  readonly bound: Version;
}

function conditionsOf(text: string): Condition[] {
  const words = text.match(/!=|=>|=<|[<>]=?|~>|[~^=]|[^\s,]+/g) ?? [""];
  const conditions: Condition[] = [];
  for (let i = 0; i < words.length; i++) {
    const isSpan = words[i + 1] === "-";
    const given = /^[!=<>~^]/.test(words[i] ?? "") ? words[i++] : undefined;
    const operator = given ?? (isSpan ? ">=" : "=");
    conditions.push({ operator, bound: new Version(words[i] ?? "", { allowsWildcards: true }) });
    if (isSpan) words[i + 1] = "<=";
  }
  return conditions;
}

function meets(version: Version, { operator, bound }: Condition): boolean {
  const count = bound.given.length;
  const sign = version.compare(bound);
  const shares = (numbers: number): boolean => version.compareNumbers(bound, numbers) === 0;
  // A bound such as 1.2 stands for all of 1.2.x.
  const loose = count === 3 ? sign : version.compareNumbers(bound, count);
  const firstNonZero = bound.given.findIndex((number) => number > 0);
  switch (operator) {
    case "=":
      return sign >= 0 && loose === 0;
    case "!=":
      return loose !== 0;
    case ">":
      return loose > 0;
    case "<":
      return sign < 0;
    case ">=":
    case "=>":
      return sign >= 0;
    case "<=":
    case "=<":
      return loose <= 0;
    case "~":
    case "~>":
      return sign >= 0 && ((count === 3 && firstNonZero < 0) || shares(Math.min(count, 2)));
    case "^":
      return sign >= 0 && shares(firstNonZero < 0 ? count : firstNonZero + 1);
    default:
      throw new FunctionError("the range is invalid");
  }
}

/** Semantic Versioning 2.0.0 §11: a release follows its prereleases, and numbers precede words. */
function comparePrereleases(left: string, right: string): number {
  if (left === "" || right === "") return Number(left === "") - Number(right === "");
  const [lefts, rights] = [left.split("."), right.split(".")];
  for (const [i, a] of lefts.slice(0, rights.length).entries()) {
    const b = rights[i] ?? "";
    const [aIsWord, bIsWord] = [/\D/.test(a), /\D/.test(b)];
    const sign = Number(aIsWord) - Number(bIsWord) || (aIsWord ? order(a, b) : order(BigInt(a), BigInt(b)));
    if (sign !== 0) return sign;
  }
  return order(lefts.length, rights.length);
}

function order<Item extends bigint | number | string>(left: Item, right: Item): number {
  return Number(left > right) - Number(left < right);
}
