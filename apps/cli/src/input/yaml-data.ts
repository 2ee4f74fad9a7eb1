/** Reads a YAML mapping as the data of a request. Errors name lines, and never quote a value. */
import { parseExactly } from "@strongroom/json/exact";
import { isMap, LineCounter, parseDocument, visit } from "yaml";
import { LocalError } from "../errors.ts";

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/;

/** Returns JSON text. A number keeps its digits, and one such as the PIN 0123 stays text. Throws `LocalError`. */
export function jsonOfYaml(text: string, source: string): string {
  const lineCounter = new LineCounter();
  const options = { lineCounter, schema: "core", merge: true, resolveKnownTags: false, logLevel: "error" } as const;
  const document = parseDocument(text.replace(/\r\n?/g, "\n"), options);
  const mistake = (offset: number | undefined, what: string): LocalError =>
    new LocalError(`${source}, line ${lineCounter.linePos(offset ?? 0).line}: ${what}`);
  const [problem] = [...document.errors, ...document.warnings];
  if (problem !== undefined) {
    const kind = problem.code.toLowerCase().replaceAll("_", " ");
    throw mistake(problem.pos[0], `invalid YAML (${kind}). Indent with spaces, and put special characters in quotes.`);
  }
  if (!isMap(document.contents)) throw new LocalError(`The data in ${source} must be lines of the form key: value.`);
  visit(document, {
    Scalar(place, node) {
      const { value, source: written = "" } = node;
      // YAML takes a password that begins with # or & for a comment or an anchor.
      if (value === null && written === "")
        throw mistake(node.range?.[0], "the value is missing. Put it in single quotes, or write '' or null.");
      if (place === "key" && typeof value !== "symbol") node.value = written;
      else if (typeof value === "number") node.value = JSON_NUMBER.test(written) ? parseExactly(written) : written;
    },
  });
  try {
    return JSON.stringify(document.toJS());
  } catch {
    throw new LocalError(`An alias in ${source} cannot be resolved. Put a value that begins with * in single quotes.`);
  }
}
