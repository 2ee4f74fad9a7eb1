/** Sprig's functions on paths and URLs. */
import { posix } from "node:path";
import { trimEnd } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { type Functions, fn } from "../values/function.ts";
import { toValue } from "../values/value.ts";

export const PATH_FUNCTIONS: Functions = {
  base: fn(["string"], (_call, path) => posix.basename(path) || (path === "" ? "." : "/")),
  dir: fn(["string"], (_call, path) => clean(path.slice(0, path.lastIndexOf("/") + 1))),
  clean: fn(["string"], (_call, path) => clean(path)),
  ext: fn(["string"], (_call, path) =>
    path.lastIndexOf(".") > path.lastIndexOf("/") ? path.slice(path.lastIndexOf(".")) : "",
  ),
  isAbs: fn(["string"], (_call, path) => path.startsWith("/")),
  urlParse: fn(["string"], (_call, url) => {
    // The class URL would normalize the parts, and drop a default port.
    const [head, fragment] = cut(url, "#");
    const [address, query] = cut(head, "?");
    const [prefix = "", scheme = ""] = /^([a-z][a-z\d+.-]*):/i.exec(address) ?? [];
    const rest = address.slice(prefix.length);
    const [authority = ""] = /^\/\/[^/]*/.exec(rest) ?? [];
    const opaque = scheme !== "" && !rest.startsWith("/");
    const at = authority.lastIndexOf("@");
    const host = authority.slice(Math.max(2, at + 1));
    return toValue({
      scheme: scheme.toLowerCase(),
      userinfo: authority.slice(2, Math.max(2, at)),
      host,
      hostname: host.replace(/:\d*$/, "").replace(/^\[|\]$/g, ""),
      path: opaque ? "" : decode(rest.slice(authority.length)),
      opaque: opaque ? rest : "",
      query,
      fragment: decode(fragment),
    });
  }),
};

function clean(path: string): string {
  return trimEnd(posix.normalize(path), "/") || "/";
}

function cut(text: string, separator: string): [string, string] {
  const at = text.indexOf(separator);
  return at < 0 ? [text, ""] : [text.slice(0, at), text.slice(at + 1)];
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new FunctionError("the URL has an invalid escape");
  }
}
