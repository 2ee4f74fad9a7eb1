/**
 * The web console below `/ui/`, with one page for every path, and the manual below `/ui/docs/`. A path is only ever a key of
 * a map in memory, so no request reaches the file system. Each file is compressed once for each encoding.
 */
import { extname } from "node:path";
import { promisify } from "node:util";
import { brotliCompress, constants, gzip } from "node:zlib";
import type { Reply } from "./response-body.ts";

export type Site = "console" | "manual";

export type ConsoleState =
  /** The keys of `files` are paths below the site's prefix. One of them is `index.html`. */
  | { readonly kind: "ready"; readonly files: ReadonlyMap<string, Buffer> }
  | { readonly kind: "building" }
  | { readonly kind: "failed"; readonly reason: string };

/** Never rejects. An unchanged file is the same buffer each time. */
export type ConsoleSource = (site: Site) => Promise<ConsoleState>;

type Encoding = "br" | "gzip";

const PREFIX = "/ui/";
const MANUAL_PREFIX = "/ui/docs/";
const INDEX = "index.html";
/** The names of these files contain a hash of their contents. */
const HASHED = "assets/";
const HTML = "text/html; charset=utf-8";

const TEXT_TYPES: ReadonlyMap<string, string> = new Map([
  [".html", HTML],
  [".js", "text/javascript; charset=utf-8"],
  [".css", "text/css; charset=utf-8"],
  [".svg", "image/svg+xml"],
]);
const BINARY_TYPES: ReadonlyMap<string, string> = new Map([
  [".png", "image/png"],
  [".woff2", "font/woff2"],
]);

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  // The editor adds its styles to the document.
  "style-src 'self' 'unsafe-inline'",
  "font-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  // A form that its script failed to handle would put its fields into a URL.
  "form-action 'none'",
  "frame-ancestors 'none'",
  "base-uri 'none'",
].join("; ");

const HEADERS = [
  ["Content-Security-Policy", POLICY],
  ["Referrer-Policy", "no-referrer"],
  ["X-Content-Type-Options", "nosniff"],
] as const;

const OFF = notice(
  404,
  "The console is off",
  "<p>Add <code>ui = true</code> to the configuration of this node, and restart it.</p>",
);

const MISSING = {
  console: notice(404, "No such file", "<p>The console has changed. Reload its page.</p>"),
  manual: notice(404, "No such page", `<p>Search <a href="${MANUAL_PREFIX}">the manual</a> of this release.</p>`),
};

/** The replies for each file, with the encoding as the key. */
const replies = new WeakMap<Buffer, Map<Encoding | undefined, Promise<Reply>>>();

/** The reply to a GET or HEAD; undefined if the target is not the console's. Without a `source` the console is off. */
export async function consolePage(
  source: ConsoleSource | undefined,
  target: string,
  acceptEncoding: string | undefined,
): Promise<Reply | undefined> {
  const [path = ""] = target.split("?", 1);
  if (source === undefined) return `${path}/`.startsWith(PREFIX) ? OFF : undefined;
  if (path === "/" || path === "/ui") return redirect(PREFIX);
  if (!path.startsWith(PREFIX)) return undefined;
  const site = `${path}/`.startsWith(MANUAL_PREFIX) ? "manual" : "console";
  const state = await source(site);
  if (state.kind === "building") return building(site);
  if (state.kind === "failed") return notice(500, `The ${site} is unavailable`, `<pre>${escaped(state.reason)}</pre>`);
  // The manual's links are relative, so the address of a folder must end with a slash.
  if (site === "manual" && state.files.has(nameOf(site, `${path}/`, state.files))) return redirect(`${path}/`);
  const name = nameOf(site, path, state.files);
  const file = state.files.get(name);
  if (file === undefined) return MISSING[site];
  const encoding = TEXT_TYPES.has(extname(name)) ? preferredEncoding(acceptEncoding) : undefined;
  const known = replies.getOrInsertComputed(file, () => new Map());
  return await known.getOrInsertComputed(encoding, () => fileReply(name, file, encoding));
}

/** Returns the name of the file for a path: a folder of the manual has an index, and the console has one for all its pages. */
function nameOf(site: Site, path: string, files: ReadonlyMap<string, Buffer>): string {
  if (site === "manual") return path.slice(MANUAL_PREFIX.length) + (path.endsWith("/") ? INDEX : "");
  const asked = path.slice(PREFIX.length);
  return files.has(asked) || asked.startsWith(HASHED) ? asked : INDEX;
}

function redirect(location: string): Reply {
  return { status: 307, body: Buffer.alloc(0), headers: new Map([["Location", location]]) };
}

function building(site: Site): Reply {
  const text = `<p>This server runs from its sources, so it builds the ${site} once. This page reloads by itself.</p>`;
  return notice(503, `Building the ${site}`, text, ["Refresh", "1"], ["Retry-After", "1"]);
}

async function fileReply(name: string, file: Buffer, encoding: Encoding | undefined): Promise<Reply> {
  const headers = new Map<string, string>([...HEADERS, ["Vary", "Accept-Encoding"]]);
  if (encoding !== undefined) headers.set("Content-Encoding", encoding);
  return {
    status: 200,
    contentType: TEXT_TYPES.get(extname(name)) ?? BINARY_TYPES.get(extname(name)) ?? "application/octet-stream",
    body: encoding === undefined ? file : await compressed(file, encoding),
    headers,
    ...(name.startsWith(HASHED) && { cacheControl: "public, max-age=31536000, immutable" }),
  };
}

function compressed(file: Buffer, encoding: Encoding): Promise<Buffer> {
  if (encoding === "gzip") return promisify(gzip)(file, { level: constants.Z_BEST_COMPRESSION });
  // Quality 10 saves a twentieth of 9's bytes. The first visitor waits 0.2 s for the largest script, and 11 would treble that.
  return promisify(brotliCompress)(file, { params: { [constants.BROTLI_PARAM_QUALITY]: 10 } });
}

/** RFC 9110 §12.5.3. A weight matters only if it is 0, which refuses the encoding. */
function preferredEncoding(header = ""): Encoding | undefined {
  const accepted = header.split(",").flatMap((item) => {
    const [name = "", weight = "1"] = item.toLowerCase().replaceAll(" ", "").split(";q=");
    return Number(weight) > 0 ? [name] : [];
  });
  return (["br", "gzip"] as const).find((encoding) => accepted.includes(encoding));
}

function notice(status: number, title: string, html: string, ...headers: (readonly [string, string])[]): Reply {
  const page = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<link rel="icon" href="data:,">
<title>${title}</title>
<style>
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
main { max-width: 40rem; margin: 25vh auto 0; padding: 1rem; }
h1 { font-size: 1.25rem; }
pre { white-space: pre-wrap; overflow-wrap: anywhere; }
</style>
<main><h1>${title}</h1>${html}</main>
</html>
`;
  return { status, contentType: HTML, body: Buffer.from(page), headers: new Map([...HEADERS, ...headers]) };
}

function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
}
