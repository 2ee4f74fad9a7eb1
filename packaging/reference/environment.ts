/** The environment variables: those of the commands' options, and those that have no option. */
import { COMMANDS, CONNECTION_FLAGS, type FlagDeclaration, VARIABLES } from "@strongroom/cli/testing";
import type { Descriptions } from "./descriptions.ts";
import { code, linkTo, table } from "./markdown.ts";
import { read, sourceFiles } from "./sources.ts";

/** More commands than this are not listed beside a variable. */
const COMMANDS_MAX = 8;
const PREFIX = /^(?:VAULT|BAO|STRONGROOM)_/;

export async function environmentSections(descriptions: Descriptions): Promise<string[]> {
  const commands = await Promise.all(
    Object.entries(COMMANDS).map(async ([name, entry]) => ({ name, flags: (await entry.load()).flags })),
  );
  const shared: Readonly<Record<string, FlagDeclaration>> = CONNECTION_FLAGS;
  const uses = commands.flatMap(({ name: command, flags }) =>
    Object.entries(flags).flatMap(([flag, { variable, help }]) =>
      variable ? [{ command, flag, variable, help }] : [],
    ),
  );
  const byVariable = Map.groupBy(uses, ({ variable }) => variable);
  const ofOptions = [...byVariable]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([variable, all]) => [
      code(variable),
      code(`-${all[0]?.flag}`),
      all.length > COMMANDS_MAX ? "most" : all.map(({ command }) => linkTo(command, "commands.md")).join(", "),
      descriptions.line(variable, (Object.values(shared).find((each) => each.variable === variable) ?? all[0])?.help),
    ]);
  const described = [...byVariable.keys(), ...Object.values(VARIABLES).flatMap((group) => Object.keys(group))];
  const stems = new Set(described.map((name) => name.replace(PREFIX, "")));
  const files = sourceFiles("apps/{agent,cli,server}/src/**/*.ts", "packages/{client,delivery}/src/**/*.ts");
  for (const stem of new Set(files.flatMap((file) => variablesIn(read(file))))) {
    if (!stems.has(stem)) descriptions.require(`variable VAULT_${stem}`, undefined);
  }
  return [
    "## Environment",
    "The commands also read a variable `VAULT_X` as `BAO_X` and `STRONGROOM_X`. `STRONGROOM_X` takes precedence over `BAO_X`, " +
      "and `BAO_X` over `VAULT_X`. An option takes precedence over its variable, and a variable over a configuration file. " +
      "An empty variable counts as unset.",
    "### Variables of options",
    table(["variable", "option", "commands", "description"], ofOptions),
    ...Object.entries(VARIABLES).flatMap(([title, group]) => [
      `### ${title}`,
      table(
        ["variable", "description"],
        Object.entries(group).map(([name, text]) => [code(name), descriptions.line(name, text)]),
      ),
    ]),
  ];
}

/** Returns the product's own variables that a source file names, without their prefix. */
export function variablesIn(source: string): string[] {
  const found = source.matchAll(
    /(?:fromEnvironment|[vV]ariable)\([\w., ]*"([A-Z_]+)"\)|"(?:VAULT|BAO|STRONGROOM)_([A-Z_]+)"/g,
  );
  return [...found].map(([, bare, prefixed]) => bare ?? prefixed ?? "");
}
