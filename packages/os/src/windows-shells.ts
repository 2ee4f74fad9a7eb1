/** The changes that Git Bash and PowerShell make to the arguments, the input and the output of a program on Windows. */
import { orUndefined } from "@strongroom/runtime";
import { SYSTEM } from "./name.ts";
import { loadFfi, windowsLibrary } from "./windows-library.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** The argument `name=value`. */
type Argument = Readonly<Record<"name" | "value", string>>;

const KERNEL = {
  GetCommandLineW: { arguments: [], return: "pointer" },
  GetConsoleOutputCP: { arguments: [], return: "u32" },
  lstrlenW: { arguments: ["pointer"], return: "i32" },
} as const;

const UTF8_CODE_PAGE = 65001;
/** What Git Bash makes of a text that it takes for a path. Its mounts lead to any folder of any drive. */
const REWRITTEN = [
  // From /api, /c/api and /tmp/api.
  /(?<!\/)[A-Za-z]:\/(?!\/)/,
  // From host:/api, which it takes for a list.
  /;[A-Za-z]:\\|^[A-Za-z]:\\[^;]*;/,
  // From //api. With one slash, the text would have become a path.
  /^\/+[^/:;]+$/,
  // From /dev/null.
  /^nul$/,
];
/** An argument in a command line. A quote that is not closed takes the rest. */
const WORD = /(?:\\[\\"]|"(?:\\[\\"]|[^"])*"?|[^\s"])+/g;

/** True if Git Bash may have rewritten the value. */
export function mayBeRewritten(environment: Environment, { name, value }: Argument): boolean {
  if (!isGitBash(environment) || environment["MSYS_NO_PATHCONV"] !== undefined) return false;
  const excluded = (environment["MSYS2_ARG_CONV_EXCL"] ?? "").split(";").filter((start) => start !== "");
  if (excluded.some((start) => start === "*" || `${name}=${value}`.startsWith(start))) return false;
  return REWRITTEN.some((form) => form.test(value));
}

/** True if the value had quotes that did not arrive in this process. PowerShell 5 does not escape them. */
export function hasLostQuotes(argument: Argument): boolean {
  return SYSTEM === "windows" && losesQuotes(orUndefined(commandLine) ?? "", argument);
}

/** Decides that for a command line. Quotes around the whole value pass, since that is how `cmd.exe` writes one with spaces. */
export function losesQuotes(line: string, { name, value }: Argument): boolean {
  const words = line.match(WORD) ?? [];
  return words.some((word) => {
    const start = [`${name}=`, `"${name}=`].find((each) => word.startsWith(each));
    if (start === undefined) return false;
    const rest = word.slice(start.length).replaceAll(/\\[\\"]/g, "_");
    // Between quotes, two more stand for one.
    const single = value.includes('"') ? rest.replaceAll(/(?<!^)""/g, "_") : rest;
    return !(start.startsWith('"') ? /^[^"]*"$/ : /^(?:[^"]*|"[^"]*")$/).test(single);
  });
}

/** True for a text from a pipe in which PowerShell 5 may have replaced characters. It writes ASCII, and ends each line. */
export function mayHaveLostCharacters(environment: Environment, text: string): boolean {
  if (SYSTEM !== "windows" || isGitBash(environment)) return false;
  return text.endsWith("\r\n") && text.includes("?") && !/\P{ASCII}/u.test(text);
}

/** Returns the code page in which PowerShell reads a program's output, unless that is UTF-8 or another shell reads it. */
export function foreignCodePage(environment: Environment): number | undefined {
  if (SYSTEM !== "windows" || isGitBash(environment)) return undefined;
  const codePage = orUndefined(() => windowsLibrary("kernel32", KERNEL).GetConsoleOutputCP());
  // A process without a console gets 0.
  return codePage === 0 || codePage === UTF8_CODE_PAGE ? undefined : codePage;
}

function isGitBash(environment: Environment): boolean {
  return SYSTEM === "windows" && environment["MSYSTEM"] !== undefined;
}

/** Returns the text from which Node has parsed its arguments. */
function commandLine(): string {
  const kernel = windowsLibrary("kernel32", KERNEL);
  const line = kernel.GetCommandLineW();
  return loadFfi()
    .toBuffer(line, 2 * kernel.lstrlenW(line))
    .toString("utf16le");
}
