/** Sprig's functions on URLs. */
import { FunctionError } from "../errors.ts";
import { type Functions, fn } from "../values/function.ts";
import { bytesOf } from "../values/text.ts";
import { type Dictionary, toValue } from "../values/value.ts";

/** The characters that Go escapes in each part of a URL. */
const ESCAPED = {
  user: /[^\w.~$&+,;=-]/gu,
  host: /[^\w.~!$&'()*+,;=:[\]<>"-]/gu,
  path: /[^\w.~$&+,/:;=@-]/gu,
  fragment: /[^\w.~$&+,/:;=?@!()*-]/gu,
};

export const URL_FUNCTIONS: Functions = {
  urlParse: fn(["string"], ({ budget }, url) => {
    budget.spend(url.length / 8);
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
      userinfo: userinfoOf(authority.slice(2, Math.max(2, at))),
      host,
      hostname: host.replace(/:\d*$/, "").replace(/^\[|\]$/g, ""),
      path: opaque ? "" : decode(rest.slice(authority.length)),
      opaque: opaque ? rest : "",
      query,
      fragment: decode(fragment),
    });
  }),
  urlJoin: fn(["map"], ({ budget }, parts) => {
    const part = (name: string): string => {
      const text = textAt(parts, name);
      budget.spend(text.length / 8, 9 * text.length);
      return text;
    };
    const [scheme, query, fragment] = [part("scheme"), part("query"), part("fragment")];
    const rest =
      part("opaque") || hierarchyOf({ scheme, userinfo: part("userinfo"), host: part("host"), path: part("path") });
    return `${scheme && `${scheme}:`}${rest}${query && `?${query}`}${fragment && `#${encode(fragment, "fragment")}`}`;
  }),
};

function hierarchyOf({
  scheme,
  userinfo,
  host,
  path,
}: Record<"scheme" | "userinfo" | "host" | "path", string>): string {
  if (/[^\w.:~!$&'()*+,;=%@-]/.test(userinfo))
    throw new FunctionError("the userinfo has a character that needs urlquery");
  const authority = (userinfo && `${userinfoOf(userinfo)}@`) + encode(host, "host");
  const encoded = path === "*" ? path : encode(path, "path");
  // A colon in the first segment would read as the end of a scheme.
  if (scheme + authority === "") return cut(encoded, "/")[0].includes(":") ? `./${encoded}` : encoded;
  const slash = host !== "" && path !== "" && !path.startsWith("/") ? "/" : "";
  return authority + path === "" ? "" : `//${authority}${slash}${encoded}`;
}

function userinfoOf(text: string): string {
  const parts = text.includes(":") ? cut(text, ":") : [text];
  return parts.map((part) => encode(decode(part), "user")).join(":");
}

function textAt(parts: Dictionary, name: string): string {
  const value = parts.get(name) ?? "";
  if (typeof value !== "string") throw new FunctionError(`the URL's ${name} is not a string`);
  return value;
}

function encode(text: string, part: keyof typeof ESCAPED): string {
  return text.replace(ESCAPED[part], (one) => bytesOf(one).toString("hex").toUpperCase().replace(/../g, "%$&"));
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
