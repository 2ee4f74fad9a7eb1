/** Sprig's functions on paths. */
import { posix } from "node:path";
import { trimEnd } from "@strongroom/runtime";
import { type Functions, fn } from "../values/function.ts";

const base = fn(["string"], (_call, path) => posix.basename(path) || (path === "" ? "." : "/"));
const dir = fn(["string"], (_call, path) => cleaned(path.slice(0, path.lastIndexOf("/") + 1)));
const clean = fn(["string"], (_call, path) => cleaned(path));
const ext = fn(["string"], (_call, path) =>
  path.lastIndexOf(".") > path.lastIndexOf("/") ? path.slice(path.lastIndexOf(".")) : "",
);
const isAbs = fn(["string"], (_call, path) => path.startsWith("/"));

/** The forms with `os` follow the system's paths, which have slashes wherever Strongroom runs. */
export const PATH_FUNCTIONS: Functions = {
  base,
  dir,
  clean,
  ext,
  isAbs,
  osBase: base,
  osDir: dir,
  osClean: clean,
  osExt: ext,
  osIsAbs: isAbs,
};

function cleaned(path: string): string {
  return trimEnd(posix.normalize(path), "/") || "/";
}
