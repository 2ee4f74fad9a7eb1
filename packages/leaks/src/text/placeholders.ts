/** Recognizes what documents, templates and tests write in the place of a credential. */
import { isPattern } from "./randomness.ts";

const INSTRUCTION =
  /example|sample|dummy|placeholder|redacted|change.?(?:me|it|this)|replace.?(?:me|with|this)|abc-?def|your[_ -]|[_-]here\b/i;
/** Base32 of the digits in RFC 6238, and of a greeting, which manuals of one-time passwords show. */
const SAMPLE_SEED = /^(?:GEZDGNBVGY3TQOJQ|JBSWY3DP)/;
/** The last alternative is an ellipsis in UTF-8. */
const ELISION = /x{5}|X{5}|\*{3}|\.{3}|\xe2\x80\xa6/;
const INTERPOLATION = /^(?:\$[{(]|\{\{|<%)|\$\{[^}]{1,80}\}|\{\{.{1,80}\}\}|\$\([\w ./-]{2,80}\)|#\{[\w.]{1,80}\}/;
const VARIABLE =
  /^(?:\$[A-Z_][A-Z_\d]*|\$[a-z][A-Za-z_:.]*|\$\d|%\w+%|%(?:\(\w+\))?[sdv]|<[\w .:/-]+>|\[[\w .:/-]+\]|\{[\w.[\]'()]*\}|__\w+__|@\w+@|:[a-z_]+)$/;
const STOCK_WORDS =
  /pass(?:word|wd|phrase)?|pwd?|secret|user(?:name)?|admin|root|guest|test(?:ing)?|token|key|api|access|auth|foo|ba[rz]|fake|mock|demo|super|secure|strong|some|the|my|db|name|value|string|hidden|login|wrong|new|old|dev|local/g;
const LOOKALIKES: Readonly<Record<string, string>> = { "0": "o", "3": "e", "4": "a", "5": "s", "@": "a", $: "s" };

/** True if a program fills in the value later, as in `${PASSWORD}`, `{{ password }}` or `%s`. */
export function isReference(value: string): boolean {
  return INTERPOLATION.test(value) || VARIABLE.test(value);
}

/** True for a reference, an instruction such as `your-token`, a shortened value and a pattern such as `abc123`. */
export function isPlaceholder(value: string): boolean {
  if (hasCountingDigits(value)) return true;
  return isReference(value) || [INSTRUCTION, ELISION, SAMPLE_SEED].some((form) => form.test(value)) || isPattern(value);
}

/** True if digits count past ten, as in the account IDs that manuals invent. */
export function hasCountingDigits(value: string): boolean {
  return value.includes("12345678901");
}

/** True for a password that only says what it is, such as `mypassword1` or `P@ssw0rd!`. */
export function isStockPassword(value: string): boolean {
  const lower = value.toLowerCase();
  return [lower, lower.replace(/[0345@$](?=[0345@$]{0,2}[a-z])/g, (sign) => LOOKALIKES[sign] ?? sign)].some((text) => {
    const rest = text.replace(STOCK_WORDS, "");
    return rest.length < text.length && rest.length <= 8 && !/[a-z]/.test(rest);
  });
}
