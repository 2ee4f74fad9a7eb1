/** Reads the files of `run -env-file`. They hold settings and references to secrets, so they can be committed. */
import { asError } from "@strongroom/runtime";
import { parseEnvFile, variableText } from "@strongroom/variables";
import { LocalError } from "../errors.ts";
import { fullPath } from "../http/kv-path.ts";
import { readText } from "../input/text-input.ts";
import type { Source } from "./sources.ts";

interface ProjectFiles {
  /** The variables whose values are passed as they are written. */
  readonly settings: Readonly<Record<string, string>>;
  readonly references: readonly Source[];
}

/** A mistyped reference must not reach the program as a password. An image such as `strongroom:0.8.0` is no reference. */
const MEANT_AS_REFERENCE = /strongroom:\/\/|^strongroom:?\/.*#/i;
const REFERENCE = /^strongroom:\/\/([^?#\n]+)(?:\?version=([1-9]\d{0,8}))?#([^#\n]+)$/;

/** If several lines set a name, the last one applies. Throws `LocalError`, which names all invalid lines. */
export function readProjectFiles(files: readonly string[], warn: (text: string) => void): ProjectFiles {
  const entries = new Map<string, { readonly value: string; readonly place: string }>();
  for (const file of files) {
    const { members, lines, warnings } = parseEnvFile(readText(file, "the variables"), file, MEANT_AS_REFERENCE);
    for (const warning of warnings) warn(warning);
    for (const [name, value] of members) entries.set(name, { value, place: `${file}, line ${lines.get(name)}` });
  }
  const settings = new Map<string, string>();
  const references: Source[] = [];
  const problems: string[] = [];
  for (const [name, { value, place }] of entries) {
    try {
      if (MEANT_AS_REFERENCE.test(value)) references.push({ ...referenceOf(name, value), place });
      else settings.set(name, variableText(name, value));
    } catch (error) {
      problems.push(`${place}: ${asError(error).message}`);
    }
  }
  if (problems.length > 0) throw new LocalError(problems.join("\n"));
  return { settings: Object.fromEntries(settings), references };
}

function referenceOf(name: string, value: string): Source {
  const [, path, version, key = ""] = REFERENCE.exec(value) ?? [];
  if (path === undefined) {
    throw new LocalError(
      `the value of ${name} is not a valid reference. The whole value must be strongroom://PATH#KEY or strongroom://PATH?version=N#KEY.`,
    );
  }
  return {
    text: `${name}=${value}`,
    path: fullPath(path, undefined),
    single: { name, key },
    version: version === undefined ? undefined : Number(version),
  };
}
