/** The values in the manifest of a Kubernetes Secret, which base64 does not protect. */
import { isCommon } from "../text/common-values.ts";
import { textInBase64 } from "../text/decoded-views.ts";
import { isRandom } from "../text/randomness.ts";
import { type Form, type Match, matchAt, RANK } from "./form.ts";
import { isPassword } from "./login-forms.ts";

/** The members of one object lie this close to its kind. */
const REACH = 16 * 1024;
const KIND = /kind"?: ?["']?Secret["']?(?=[\s,}]|$)/y;
const YAML_DATA = /^[ -]{0,40}(data|stringData): {0,8}\r?$/;
const YAML_ENTRY = /^ {1,60}["']?([\w.-]{1,253})["']?: {1,8}["']?([^\s"']{8,8192})["']?\r?$/;
const JSON_DATA = /"(data|stringData)": ?\{([^{}]{1,16384})\}/g;
const JSON_ENTRY = /"([\w.-]{1,253})": ?"([^"]{8,8192})"/g;

export const KUBERNETES_SECRET: Form = {
  rule: "kubernetes-secret",
  rank: RANK.container,
  reachesFar: true,
  keywords: ["kind: Secret", 'kind: "Secret', "kind: 'Secret", 'kind": "Secret', 'kind":"Secret'],
  *find(text, offsets) {
    for (const offset of offsets) {
      if (matchAt(KIND, text, offset) === null) continue;
      yield* text.charAt(offset - 1) === '"' ? inJson(text, offset) : inYaml(text, offset);
    }
  },
};

/** The object is the lines around `kind` that are indented at least as far. */
function* inYaml(text: string, kind: number): Generator<Match> {
  const from = Math.max(0, kind - REACH);
  const lines = [...text.slice(from, kind + REACH).matchAll(/[^\n]+/g)];
  const own = lines.findLastIndex(({ index }) => from + index <= kind);
  const column = kind - from - (lines[own]?.index ?? 0);
  const isOutside = (line: string): boolean =>
    line.startsWith("---") || (/\S/.test(line) && line.search(/\S/) < column);
  const before = lines.findLastIndex(([line], at) => at <= own && isOutside(line));
  // The first member of an item follows its dash.
  const first = lines[before]?.[0].search(/[^\s-]/) === column ? before : before + 1;
  let section: string | undefined;
  for (const [at, { 0: line, index }] of lines.slice(first).entries()) {
    if (first + at > own && isOutside(line)) return;
    if (line.search(/[^\s-]/) === column) section = YAML_DATA.exec(line)?.[1];
    const [, key = "", value = ""] = YAML_ENTRY.exec(line) ?? [];
    if (section !== undefined && isSecret(section, key, value)) yield [from + index + line.lastIndexOf(value), value];
  }
}

/** The object is the text between the neighbouring objects, each of which begins with its `apiVersion`. */
function* inJson(text: string, kind: number): Generator<Match> {
  const start = Math.max(0, kind - REACH);
  const from = start + Math.max(0, text.slice(start, kind).lastIndexOf('"apiVersion"'));
  const [data] = text.slice(from, kind + REACH).matchAll(JSON_DATA);
  if (data === undefined || text.slice(kind, from + data.index).includes('"kind"')) return;
  for (const { 0: entry, 1: key = "", 2: value = "", index } of data[0].matchAll(JSON_ENTRY)) {
    if (isSecret(data[1] ?? "", key, value)) yield [from + data.index + index + entry.lastIndexOf(value), value];
  }
}

function isSecret(section: string, key: string, value: string): boolean {
  const text = section === "data" ? textInBase64(value)?.trim() : value;
  if (/\.(?:crt|pub)$/.test(key)) return false;
  if (text === undefined) return /^[A-Za-z\d+/]{20,}={0,2}$/.test(value) && isRandom(value);
  // A file or a URL is searched for what it contains.
  return !/\s|:\/\//.test(text) && !isCommon(key, text) && isPassword(text);
}
