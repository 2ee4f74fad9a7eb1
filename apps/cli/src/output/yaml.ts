/**
 * YAML that readers of version 1.1 (PyYAML, and so Ansible) and of version 1.2 parse alike. Version 1.1 parses a plain
 * `yes` as a boolean, `12:30:45` as a number and `1e3` as a string.
 */

import { exactSource } from "@strongroom/json/exact";
import { type ScalarTag, stringify } from "yaml";
import { unitEscape } from "./json-text.ts";

/** Strings that the `yaml` package leaves unquoted although one of the versions rejects or converts them. */
const QUOTED = /^(?:0o[0-7]+|=|<<|[^\n\t]*\t[^\n]*)$|[\p{Cc}--[\t\n]]|[\p{Zl}\p{Zp}\p{Cs}\ufeff\ufffe\uffff]/v;
/** Characters that JSON leaves unescaped and YAML requires to be escaped. */
const ESCAPED = /[\p{Cc}\p{Zl}\p{Zp}\ufeff\ufffe\uffff]/gu;

export function yaml(value: unknown): string {
  return stringify(value, { version: "1.1", customTags: (tags) => [NUMBER, QUOTED_STRING, ...tags] });
}

/** The package prefers tags that have a test. These tags are only for writing. */
const NOTHING = /(?!)/;

const NUMBER: ScalarTag = {
  tag: "tag:yaml.org,2002:float",
  default: true,
  identify: (value) => typeof value === "number" || exactSource(value) !== undefined,
  test: NOTHING,
  resolve: Number,
  stringify: ({ value }) => numberText(exactSource(value) ?? String(value)),
};

const QUOTED_STRING: ScalarTag = {
  tag: "tag:yaml.org,2002:str",
  default: true,
  identify: (value) => typeof value === "string" && QUOTED.test(value),
  test: NOTHING,
  resolve: String,
  stringify: ({ value }) => JSON.stringify(value).replace(ESCAPED, unitEscape),
};

/** Version 1.1 requires a fraction and a signed exponent. */
function numberText(source: string): string {
  const [, mantissa = source, sign = "", exponent] = /^([^e]+)e([-+]?)(\d+)$/i.exec(source) ?? [];
  if (exponent === undefined) return source;
  return `${mantissa.includes(".") ? mantissa : `${mantissa}.0`}e${sign || "+"}${exponent}`;
}
