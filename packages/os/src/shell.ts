/** Command lines and scripts: for `sh`, and on Windows for `cmd.exe` and PowerShell. */
import { existsSync } from "node:fs";
import { delimiter, isAbsolute, join } from "node:path";
import { shellQuoted } from "@strongroom/runtime";
import { powerShellQuoted } from "@strongroom/variables";
import { SYSTEM } from "./name.ts";

const CMD_OPTIONS = ["/d", "/s", "/c"];

/** Answers ssh's question for the password from STRONGROOM_SSH_PASSWORD, and passes other questions on to the terminal. */
export const SSH_ASKPASS = `#!/bin/sh
case "$1" in
  *[Pp]assword*) printf '%s\\n' "$STRONGROOM_SSH_PASSWORD" ;;
  *) printf '%s' "$1" > /dev/tty; read -r answer < /dev/tty; printf '%s\\n' "$answer" ;;
esac
`;

/** Returns the program and the arguments that run a line in the system's shell. */
export function shellCommand(line: string): readonly string[] {
  return SYSTEM === "windows" ? [windowsProgram("cmd.exe"), ...CMD_OPTIONS, `"${line}"`] : ["/bin/sh", "-c", line];
}

/** True for a result of `shellCommand` on Windows, whose line must not be quoted again. */
export function isQuotedForCmd([name, ...args]: readonly string[]): boolean {
  return name === windowsProgram("cmd.exe") && args.slice(0, -1).join() === CMD_OPTIONS.join();
}

/** Returns the line that a user types to set a variable, or with undefined to remove it. */
export function variableLine(name: string, value: string | undefined): string {
  if (SYSTEM !== "windows") return value === undefined ? `unset ${name}` : `export ${name}=${shellQuoted(value)}`;
  return `$env:${name} = ${value === undefined ? "$null" : powerShellQuoted(value)}`;
}

/** Returns the script of a git hook, which begins with `start` and ends by running `command`. Git has a `sh` on Windows too. */
export function gitHookScript(start: string, command: string): string {
  // That shell would turn -exclude=/build into a path below its own folder.
  const keepsPatterns = SYSTEM === "windows" ? "export MSYS2_ARG_CONV_EXCL='-exclude=;-match='\n" : "";
  return `#!/bin/sh\n${start}${keepsPatterns}${command}\n`;
}

/** Returns the name by which to start an installed program. Windows would look in the current folder before `PATH`. */
export function installedProgram(name: string): string {
  if (SYSTEM !== "windows") return name;
  const folders = (process.env["PATH"] ?? "").replaceAll('"', "").split(delimiter).filter(isAbsolute);
  const paths = folders.map((folder) => join(folder, `${name}.exe`));
  return paths.find((path) => existsSync(path)) ?? windowsProgram(`${name}.exe`);
}

/** Returns the path of a program that is part of Windows. */
export function windowsProgram(file: string): string {
  return join(process.env["SystemRoot"] ?? "C:\\Windows", "System32", file);
}
