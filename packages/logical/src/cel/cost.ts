/** What a call of a CEL function costs, in the units of a `Budget`. The cost is paid before the function runs. */
import { isCelList, isCelMap, isCelType } from "@bufbuild/cel";
import { isReflectMessage } from "@bufbuild/protobuf/reflect";
import type { Budget } from "@strongroom/runtime";

/** Of a string, bytes or a list. It lies above any input, and keeps each single call short. */
const MAX_VALUE_LENGTH = 256 * 1024;
/** A search or a copy handles this many characters in the time in which other functions handle one. */
const FAST = 32;
/** Formatting a number or a time zone builds an `Intl` object. */
const INTL_STEPS = 200;
/** RE2 refuses more repetitions, also in nested groups. */
const MAX_REPETITIONS = 1000;
/** The highest code point that has another case. */
const LAST_CASED = 0x1e943;

/** `operands` are the target of a method, if any, and the arguments. Throws the budget's error, or `RangeError`. */
export function payForCall(budget: Pick<Budget, "spend">, name: string, operands: readonly unknown[]): void {
  const [first, second, third] = operands;
  if (name === "_+_" && isCelList(first) && isCelList(second)) {
    budget.spend(0, (first.size + second.size) / 8);
    checkLength(first.size + second.size);
    return;
  }
  const looksUpKey = name === "@in" && typeof first === "string" && isCelMap(second);
  const countsItems = name === "size" && (isCelList(first) || isCelMap(first));
  if (looksUpKey || countsItems) return;
  for (const operand of operands) payForValue(budget, operand);
  if (name === "format" && isCelList(second)) budget.spend(INTL_STEPS * second.size);
  if (typeof second !== "string") return;
  if (name === "join" && isCelList(first)) budget.spend(0, first.size * second.length);
  if (isReflectMessage(first)) budget.spend(INTL_STEPS);
  if (typeof first !== "string") return;
  if (name === "matches") {
    budget.spend(parsingSteps(second));
    const size = programSize(second);
    budget.spend(size, (size * first.length) / 2);
  } else if (/^(?:contains|indexOf|lastIndexOf|split|replace)$/.test(name)) {
    budget.spend(0, (first.length * second.length) / FAST);
  }
  if (name === "split") budget.spend(first.split(second).length);
  if (name === "replace" && typeof third === "string") {
    // The library copies the whole text for each occurrence.
    const count = first.split(second).length;
    budget.spend(count, count * third.length + (count * (first.length + count * third.length)) / FAST);
  }
}

/** Pays for all that `value` contains. A list that holds one list many times costs as much as its copies would. */
export function payForValue(budget: Pick<Budget, "spend">, value: unknown): void {
  if (typeof value === "string" || value instanceof Uint8Array) {
    budget.spend(0, value.length);
    checkLength(value.length);
    return;
  }
  if (typeof value !== "object" || value === null || isCelType(value)) return;
  for (const part of partsOf(value)) {
    budget.spend(1);
    payForValue(budget, part);
  }
}

function checkLength(length: number): void {
  if (length > MAX_VALUE_LENGTH) throw new RangeError(`a value is longer than ${MAX_VALUE_LENGTH} characters or items`);
}

function partsOf(value: object): Iterable<unknown> {
  if (isCelList(value) || Array.isArray(value)) return value;
  if (isCelMap(value)) return [...value.keys(), ...value.values()];
  const plain: object = isReflectMessage(value) ? value.message : value;
  return Object.getPrototypeOf(plain) === Object.prototype ? Object.values(plain) : [];
}

/**
 * RE2's parser copies what it has read for each further character, and sorts the ranges of each Unicode class. If case is
 * ignored, it visits every code point of a range.
 */
function parsingSteps(pattern: string): number {
  let steps = pattern.length * (1 + pattern.length / 512) + 400 * (pattern.match(/\\p/gi)?.length ?? 0);
  if (!/\(\?[msU]{0,16}i|\(\?[msU]{17}/.test(pattern)) return steps;
  for (const [, digits, character = ""] of pattern.matchAll(
    /-(?:\\x\{0{0,8}([\dA-Fa-f]{1,6})\}|\\?(\P{ASCII})|\\x\{)/gu,
  )) {
    const end = digits === undefined ? character.codePointAt(0) : Number.parseInt(digits, 16);
    steps += Math.min(end ?? LAST_CASED, LAST_CASED) / 2;
  }
  return steps;
}

/** An upper estimate of the instructions that RE2 compiles `pattern` to: `x{9}` has nine times those of `x`. */
function programSize(pattern: string): number {
  const open: number[] = [];
  let [size, last] = [0, 0];
  for (const [token, least, most] of pattern.matchAll(/\\[pP]|\\.|\[[^\][\\]*\]|\{(\d+)(?:,(\d*))?\}|./gsy)) {
    if (token === "(") open.push(size);
    if (least !== undefined) {
      const copies = Math.min(MAX_REPETITIONS, Math.max(Number(least), Number(most ?? 0)));
      size += last * copies;
      continue;
    }
    // A Unicode class has hundreds of ranges.
    const own = /^\\p/i.test(token) ? 200 : 1;
    size += own;
    last = token === ")" ? size - (open.pop() ?? 0) : own;
  }
  return size;
}
