/** Names of users in other systems by a template, with the functions of Vault's `username_template`. */
import { hash } from "node:crypto";
import { LogicalError, randomAlphanumeric, warningsOf } from "@strongroom/logical";
import { type Budget, type Entropy, fromUtf8, randomUuid, utf8 } from "@strongroom/runtime";
import {
  bytesOf,
  type Call,
  FunctionError,
  type Functions,
  fn,
  formatGoLayout,
  parseTemplate,
  print,
  renderText,
  Struct,
  type Template,
  TemplateError,
  textOf,
  type Value,
  variadic,
} from "@strongroom/template";

export interface UsernameInput {
  /** Of the token, such as `userpass-ada`. */
  readonly displayName: string;
  readonly roleName: string;
  /** Further fields of the engine, by their names in a template. */
  readonly fields?: Readonly<Record<string, string>>;
  readonly nowMs: number;
  readonly entropy: Entropy;
}

export class UsernameTemplateError extends LogicalError {
  /** For the message about a template in another field. */
  readonly reason: string;

  constructor(reason: string) {
    super("invalid_field", `the username_template is invalid: ${reason}`);
    this.reason = reason;
  }
}

const MAX_TEMPLATE_LENGTH = 4096;
const MAX_RANDOM = 1024;
const MAX_NAME_LENGTH = 1024;
/** For each character that the template may have. Every value counts, also one that a pipe passes on. */
const BYTES_PER_CHARACTER = 16;
const MAX_STEPS = 50_000;

/** Generates a username from a template. Throws `LogicalError` for an invalid template. */
export function makeUsername(template: string, input: UsernameInput): string {
  const name = renderTemplate(template, input, MAX_TEMPLATE_LENGTH);
  if (name === "") throw new UsernameTemplateError("the name is empty");
  if (name.length > MAX_NAME_LENGTH)
    throw new UsernameTemplateError(`the name is longer than ${MAX_NAME_LENGTH} characters`);
  return name;
}

/** Returns the input with which a write tries a template. */
export function sampleInput({ nowMs, entropy }: Pick<UsernameInput, "nowMs" | "entropy">): UsernameInput {
  return { displayName: "token", roleName: "role", nowMs, entropy };
}

/** True for a syntax error or an unknown field. Vault fails on these too, but may render what fails here for another reason. */
export function isMalformed(template: string): boolean {
  const hasUnknownField = /\{\{[- ]{0,9}\.(?!(?:DisplayName|PolicyName|RoleName|Type)\b)\w/.test(template);
  return hasUnknownField || warningsOf("", () => parseUsernameTemplate(template)).length > 0;
}

/** Renders any text by a template of at most `maxLength` characters. Throws `UsernameTemplateError`. */
export function renderTemplate(template: string, input: UsernameInput, maxLength: number): string {
  const parsed = parseUsernameTemplate(template, maxLength);
  const data = new Struct("input", { DisplayName: input.displayName, RoleName: input.roleName, ...input.fields });
  const limits = { steps: MAX_STEPS, bytes: BYTES_PER_CHARACTER * maxLength };
  return bytesOf(asField(() => renderText(parsed, data, { context: input, limits }))).toString();
}

/** Throws `UsernameTemplateError` for a template that is too long or malformed. */
export function parseUsernameTemplate(
  template: string,
  maxLength: number = MAX_TEMPLATE_LENGTH,
): Template<UsernameInput> {
  if (template.length > maxLength) throw new UsernameTemplateError(`it is longer than ${maxLength} characters`);
  // A stored template may name an unknown function in a branch that it never takes.
  return asField(() => parseTemplate(template, { functions: FUNCTIONS, unknownFunction: () => undefined }));
}

function asField<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    throw new UsernameTemplateError(`${error.reason} (line ${error.line}, column ${error.column})`);
  }
}

type Run = Call<UsernameInput>;

const FUNCTIONS: Functions<UsernameInput> = {
  printf: variadic(["string"], "any", ({ budget }, layout, ...values) => format(layout, values, budget)),
  random: fn(["int"], ({ context }: Run, length) => randomAlphanumeric(context.entropy, lengthOf(length))),
  truncate: fn(["int", "string"], (_call, length, text) => cut(text, lengthOf(length))),
  truncate_sha256: fn(["int", "string"], (_call, length, text) => cutWithHash(text, lengthOf(length))),
  uppercase: fn(["string"], (_call, text) => text.toUpperCase()),
  lowercase: fn(["string"], (_call, text) => text.toLowerCase()),
  replace: fn(["string", "string", "string"], ({ budget }, find, replacement, text) =>
    text.replaceAll(find, () => {
      budget.spend(0, replacement.length);
      return replacement;
    }),
  ),
  sha256: fn(["string"], (_call, text) => hash("sha256", text)),
  base64: fn(["bytes"], (_call, bytes) => Buffer.from(bytes).toString("base64")),
  utf16le: fn(["string"], (_call, text) => textOf(Buffer.from(text, "utf16le"))),
  unix_time: fn([], ({ context }: Run) => String(Math.floor(context.nowMs / 1000))),
  unix_time_millis: fn([], ({ context }: Run) => String(Math.floor(context.nowMs))),
  timestamp: fn(["string"], ({ context }: Run, layout) => formatGoLayout(context.nowMs, layout)),
  uuid: fn([], ({ context }: Run) => randomUuid(context.entropy)),
};

function lengthOf(value: bigint): number {
  if (value > 0 && value <= MAX_RANDOM) return Number(value);
  throw new FunctionError(`a length must be from 1 to ${MAX_RANDOM}`);
}

/** The first bytes in UTF-8, which is what databases limit, without a part of a character. */
function cut(text: string, length: number): string {
  const bytes = utf8(text);
  if (bytes.length <= length) return text;
  let end = length;
  while (end > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return fromUtf8(bytes.subarray(0, end));
}

const HASH_LENGTH = 8;

/** Cuts a text that is too long, and ends it with a hash of what was cut off. */
function cutWithHash(text: string, length: number): string {
  if (length <= HASH_LENGTH) throw new FunctionError(`it needs a length above ${HASH_LENGTH}`);
  if (utf8(text).length <= length) return text;
  const start = cut(text, length - HASH_LENGTH);
  return start + hash("sha256", text.slice(start.length)).slice(0, HASH_LENGTH);
}

/**
 * `%s`, `%v` and `%d` with Go's width and precision, `%q` and `%%`. Go's own `printf` would write its note on a wrong
 * verb into the name, and its precision does not count bytes.
 */
function format(layout: string, values: readonly Value[], budget: Budget): string {
  let used = 0;
  const text = layout.replace(/%([-0]?)(\d{0,3})(?:\.(\d{0,3}))?(.?)/gs, (_all, flag, width, precision, verb) => {
    if (verb === "%") return "%";
    const value = values[used++];
    if (verb === "q" && typeof value === "string") return JSON.stringify(value);
    const fits =
      verb === "v" || (verb === "s" && typeof value === "string") || (verb === "d" && typeof value === "bigint");
    if (value === undefined || !fits) throw new FunctionError('the verbs of "printf" do not fit its values');
    const whole = print(value, budget);
    const shown = precision === undefined || verb === "d" ? whole : cut(whole, Number(precision));
    budget.spend(1, Number(width));
    return flag === "-" ? shown.padEnd(Number(width)) : shown.padStart(Number(width), flag === "0" ? "0" : " ");
  });
  if (used < values.length) throw new FunctionError('"printf" has more values than verbs');
  return text;
}
