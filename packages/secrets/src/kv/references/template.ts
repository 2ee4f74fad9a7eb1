/** What a key follows, as clients write it: `secret/db#password`, or a text such as `db://{{secret/db#password|url}}@host`. */
import { invalidField, type MountWith } from "@strongroom/logical";
import type { Part, Place, Source } from "./reference-rows.ts";

const OPEN = "{{";
const CLOSE = "}}";
const URL_SUFFIX = "|url";
const MAX_PLACEHOLDERS = 16;

/** `locate` finds the secret at a path with its mount. Throws `LogicalError`. */
export function parseTemplate(text: string, locate: (path: string) => Place): readonly Part[] {
  if (!text.includes(OPEN)) return [parseSource(text, locate)];
  const parts: Part[] = [];
  let literal = "";
  let rest = text;
  let placeholders = 0;
  for (let open = rest.indexOf(OPEN); open >= 0; open = rest.indexOf(OPEN)) {
    literal += rest.slice(0, open);
    rest = rest.slice(open + OPEN.length);
    const close = rest.indexOf(CLOSE);
    if (close < 0) throw invalidField(`a ${OPEN} is not closed: write ${OPEN}${CLOSE} for the text ${OPEN}`);
    if (close === 0) literal += OPEN;
    else {
      if (++placeholders > MAX_PLACEHOLDERS) throw invalidField(`a text may have ${MAX_PLACEHOLDERS} placeholders`);
      parts.push(literal, parseSource(rest.slice(0, close).trim(), locate));
      literal = "";
    }
    rest = rest.slice(close + CLOSE.length);
  }
  if (placeholders === 0) throw invalidField("the text names no source");
  // The empty texts stay, so that `{{a#b}}` is a text whatever the source's type is.
  return [...parts, literal + rest];
}

/** The reverse of `parseTemplate`, with the paths that the mounts have now. */
export function formatTemplate(parts: readonly Part[], mountWith: MountWith): string {
  const format = (part: Part): string => {
    if (typeof part === "string") return part.replaceAll(OPEN, OPEN + CLOSE);
    const source = `${pathOf(part, mountWith)}#${formatKey(part.key)}${part.encoding === undefined ? "" : URL_SUFFIX}`;
    return parts.length === 1 ? source : OPEN + source + CLOSE;
  };
  return parts.map(format).join("");
}

/** The path of a secret as in commands. A mount that is gone has none. */
export function pathOf({ mountUuid, name }: Place, mountWith: MountWith): string {
  return (mountWith(mountUuid)?.mount.path ?? "(disabled mount)/") + name;
}

/** The error does not quote the text, since a client may have sent a value by mistake. */
function parseSource(text: string, locate: (path: string) => Place): Source {
  const isEncoded = text.endsWith(URL_SUFFIX);
  const source = isEncoded ? text.slice(0, -URL_SUFFIX.length) : text;
  const quoted = source.endsWith('"') ? source.indexOf('#"') : -1;
  const hash = quoted >= 0 ? quoted : source.lastIndexOf("#");
  if (hash <= 0 || hash === source.length - 1 || !source.slice(0, hash).includes("/")) {
    throw invalidField("a source has the form MOUNT/PATH#KEY, such as secret/db#password");
  }
  const key = quoted >= 0 ? unquoted(source.slice(hash + 1)) : source.slice(hash + 1);
  return { ...locate(source.slice(0, hash)), key, ...(isEncoded && { encoding: "url" }) };
}

function unquoted(text: string): string {
  try {
    return JSON.parse(text) as string;
  } catch {
    throw invalidField("a key in quotes must be a JSON string");
  }
}

/** Quotes a key that would be read in another way, and escapes the characters that delimit a source. */
function formatKey(key: string): string {
  if (key !== "" && key === key.trim() && !/["#{}]/.test(key) && !key.endsWith(URL_SUFFIX)) return key;
  return JSON.stringify(key).replace(/[#{}]/g, (sign) => `\\u00${sign.charCodeAt(0).toString(16)}`);
}
