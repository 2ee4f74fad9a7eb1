/** The page of all commands, from the definitions behind `-help`. */
import { COMMANDS, CONNECTION_FLAGS, type FlagDeclaration, flagNames } from "@strongroom/cli/testing";
import type { Descriptions } from "./descriptions.ts";
import { code, fenced, linkTo, type Page, page, paragraphs, prose, table } from "./markdown.ts";

type Flags = readonly (readonly [string, FlagDeclaration])[];

interface Option {
  readonly flag: string;
  readonly cells: readonly string[];
}

const CONNECTION = "Options of the connection";
const COMMON = "Common options";
/** An option that fewer commands share stays in their own tables. */
const COMMON_COMMANDS_MIN = 7;

export async function commandsPage(descriptions: Descriptions): Promise<Page> {
  const commands = await Promise.all(
    Object.entries(COMMANDS).map(async ([name, entry]) => ({ ...(await entry.load()), name, summary: entry.summary })),
  );
  const shared: Readonly<Record<string, FlagDeclaration>> = CONNECTION_FLAGS;
  const described = commands.map((command) => {
    const own = Object.entries(command.flags).filter(([flag, { help }]) => shared[flag]?.help !== help);
    return { ...command, options: optionsOf(command.name, own, descriptions) };
  });
  const common = commonOptions(described.flatMap(({ options }) => options));
  const isCommon = ({ flag, cells }: Option): boolean => common.get(flag)?.cells.join() === cells.join();
  const sections = described.flatMap(({ name, usage, description, flags, options }) => [
    `## ${name}`,
    fenced(`strongroom ${name} ${usage}`.trim(), "text"),
    ...paragraphs(descriptions.require(name, description).trim()),
    optionTable(options.filter((option) => !isCommon(option))),
    furtherOptions(options.filter(isCommon), flags),
  ]);
  return page("commands.md", { title: "Commands", source: "the help of the commands" }, [
    "`strongroom COMMAND -help` prints the same texts, without the options that have no effect. Options come before the arguments, as `-name=value` or `-name value`. " +
      "An option takes precedence over its [environment variable](configuration.md#environment). " +
      "The exit code is 0 for success, 1 for a local error and 2 for an error of the server, unless a command says otherwise.",
    table(
      ["command", "purpose"],
      commands.map(({ name, summary }) => [linkTo(name), descriptions.line(name, summary)]),
    ),
    `## ${CONNECTION}`,
    optionTable(optionsOf("the connection", Object.entries(shared), descriptions)),
    `## ${COMMON}`,
    "A command takes those that its section names.",
    optionTable([...common.values()]),
    ...sections,
  ]);
}

/** Returns, by flag, the options that many commands share. Of two meanings of a flag, the more frequent one counts. */
function commonOptions(options: readonly Option[]): ReadonlyMap<string, Option> {
  const frequent = [...Map.groupBy(options, ({ cells }) => cells.join()).values()]
    .filter((uses) => uses.length >= COMMON_COMMANDS_MIN)
    .toSorted((a, b) => b.length - a.length);
  const common = new Map<string, Option>();
  for (const option of frequent.flat()) common.getOrInsert(option.flag, option);
  return common;
}

/** Returns a sentence that names the options of a command which the shared tables describe. */
function furtherOptions(common: readonly Option[], flags: Readonly<Record<string, FlagDeclaration>>): string {
  const parts = [
    ...(common.length === 0 ? [] : [common.map(({ flag }) => `[${code(`-${flag}`)}](#common-options)`).join(", ")]),
    ...connectionOptions(flags),
  ];
  return parts.length === 0 ? "" : `It also takes ${parts.join(", and ")}.`;
}

function connectionOptions(flags: Readonly<Record<string, FlagDeclaration>>): string[] {
  const all = Object.entries(CONNECTION_FLAGS);
  const link = linkTo(CONNECTION.toLowerCase());
  if (all.every(([flag]) => flag in flags)) return [`the ${link}`];
  const taken = all.filter(([flag, { help }]) => help !== "" && flags[flag]?.help === help);
  return taken.length === 0 ? [] : [`these ${link}: ${taken.map(([flag]) => code(`-${flag}`)).join(", ")}`];
}

function optionsOf(owner: string, flags: Flags, descriptions: Descriptions): Option[] {
  return flags
    .filter(([, { unsupported }]) => unsupported === undefined)
    .map(([name, flag]) => ({
      flag: name,
      cells: [
        flagNames(name, flag).map(code).join(", "),
        flag.default === undefined ? "" : prose(String(flag.default)),
        flag.variable === undefined ? "" : code(flag.variable),
        descriptions.line(`-${name} of ${owner}`, flag.help),
      ],
    }));
}

function optionTable(options: readonly Option[]): string {
  return table(
    ["option", "default", "variable", "description"],
    options.map(({ cells }) => cells),
  );
}
