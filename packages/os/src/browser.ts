import { SYSTEM } from "./name.ts";
import { windowsProgram } from "./shell.ts";
import { spawnCommand } from "./spawn.ts";

/** Starts the program in `BROWSER`, else the desktop's browser. No shell reads the address. False if there is no such program. */
export function openBrowser(url: URL, environment: NodeJS.ProcessEnv): Promise<boolean> {
  const chosen = environment["BROWSER"];
  const command = [...(chosen ? [chosen] : desktopOpener()), url.href];
  const child = spawnCommand(command, { stdio: "ignore", detached: true, env: environment });
  child.unref();
  return new Promise((resolve) => {
    child.once("spawn", () => resolve(true)).once("error", () => resolve(false));
  });
}

function desktopOpener(): readonly string[] {
  if (SYSTEM === "windows") return [windowsProgram("rundll32.exe"), "url.dll,FileProtocolHandler"];
  return [process.platform === "darwin" ? "open" : "xdg-open"];
}
