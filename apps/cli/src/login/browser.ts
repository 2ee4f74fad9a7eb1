import { spawn } from "node:child_process";
import type { Context } from "../input/context.ts";

/** Starts the program in `BROWSER`, else the desktop's browser, without a shell. False if there is no such program. */
export function openBrowser(url: URL, environment: Context["environment"]): Promise<boolean> {
  const program = environment["BROWSER"] || (process.platform === "darwin" ? "open" : "xdg-open");
  const child = spawn(program, [url.href], { stdio: "ignore", detached: true, env: environment });
  child.unref();
  return new Promise((resolve) => {
    child.once("spawn", () => resolve(true)).once("error", () => resolve(false));
  });
}
