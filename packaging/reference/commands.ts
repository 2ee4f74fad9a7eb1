/** The page of all commands, from the definitions behind `-help`. */
import { COMMANDS, CONNECTION_FLAGS, type FlagDeclaration, flagNames } from "@strongroom/cli/testing";
import type { Descriptions } from "./descriptions.ts";
import { code, fenced, linkTo, type Page, page, paragraphs, prose, table } from "./markdown.ts";

type Flags = readonly (readonly [string, FlagDeclaration])[];

const CONNECTION = "Options of the connection";

export async function commandsPage(descriptions: Descriptions): Promise<Page> {
  const commands = await Promise.all(
    Object.entries(COMMANDS).map(async ([name, entry]) => ({ ...(await entry.load()), name, summary: entry.summary })),
  );
  const shared: Readonly<Record<string, FlagDeclaration>> = CONNECTION_FLAGS;
  const sections = commands.flatMap(({ name, usage, description, flags }) => {
    const own = Object.entries(flags).filter(([flag, { help }]) => shared[flag]?.help !== help);
    return [
      `## ${name}`,
      fenced(`strongroom ${name} ${usage}`.trim(), "text"),
      ...paragraphs(descriptions.require(name, description).trim()),
      flagTable(name, own, descriptions),
      Object.keys(shared).every((flag) => flag in flags) ? `It also takes the ${connectionLink()}.` : "",
      ...someOfConnection(flags),
    ];
  });
  return page("commands.md", { title: "Commands", source: "the help of the commands" }, [
    "`strongroom COMMAND -help` prints the same texts, without the options that have no effect. Options come before the arguments, as `-name=value` or `-name value`. " +
      "An option takes precedence over its [environment variable](configuration.md#environment). " +
      "The exit code is 0 for success, 1 for a local error and 2 for an error of the server, unless a command says otherwise.",
    table(
      ["command", "purpose"],
      commands.map(({ name, summary }) => [linkTo(name), descriptions.line(name, summary)]),
    ),
    `## ${CONNECTION}`,
    flagTable("the connection", Object.entries(shared), descriptions),
    ...sections,
  ]);
}

function connectionLink(): string {
  return linkTo(CONNECTION.toLowerCase());
}

/** Names the options of the connection for a command that takes only some of them. */
function someOfConnection(flags: Readonly<Record<string, FlagDeclaration>>): string[] {
  const all = Object.entries(CONNECTION_FLAGS);
  const taken = all.filter(([flag, { help }]) => help !== "" && flags[flag]?.help === help);
  if (taken.length === 0 || all.every(([flag]) => flag in flags)) return [];
  return [`It also takes these ${connectionLink()}: ${taken.map(([flag]) => code(`-${flag}`)).join(", ")}.`];
}

function flagTable(owner: string, flags: Flags, descriptions: Descriptions): string {
  const rows = flags
    .filter(([, { unsupported }]) => unsupported === undefined)
    .map(([name, flag]) => [
      flagNames(name, flag).map(code).join(", "),
      flag.default === undefined ? "" : prose(String(flag.default)),
      flag.variable === undefined ? "" : code(flag.variable),
      descriptions.line(`-${name} of ${owner}`, flag.help),
    ]);
  return table(["option", "default", "variable", "description"], rows);
}
