/** The page of the configuration of the server and the agent, and of environment variables. */
import { AGENT_BLOCKS } from "@strongroom/agent/testing";
import type { BlockDescription } from "@strongroom/hcl/config";
import { KEY_SERVICE_KINDS } from "@strongroom/seal";
import { OTHER_KEYS, SERVER_BLOCKS } from "@strongroom/server/testing";
import { agentKeys, serverKeys } from "./configuration-keys.ts";
import type { Descriptions } from "./descriptions.ts";
import { environmentSections } from "./environment.ts";
import { code, type Page, page, prose, table } from "./markdown.ts";

export async function configurationPage(descriptions: Descriptions): Promise<Page> {
  return page("configuration.md", { title: "Configuration", source: "the descriptions beside the parsers" }, [
    "The keys of the [server](#server), its [seals](#seals) and the [agent](#agent), and the [environment](#environment). " +
      "Files are in HCL or JSON. Sizes are numbers of bytes, and durations are seconds or texts such as `90s`.",
    "## Server",
    "[Configure](../guides/operate/configure.md) explains how to check and apply a change.",
    ...blockSections("server", { blocks: SERVER_BLOCKS, keys: serverKeys() }, descriptions),
    "### Keys of Vault without an effect",
    "The server starts with a warning if one of these keys is set.",
    otherKeys("ignored", "what the server does instead"),
    "### Keys of Vault that are refused",
    otherKeys("refused", "reason"),
    "## Seals",
    SEALS,
    ...sealSections(descriptions),
    "## Agent",
    "These keys configure [the agent and the proxy](../guides/clients/agent.md). Keys marked † are not in Vault.",
    ...blockSections("agent", { blocks: AGENT_BLOCKS, keys: agentKeys() }, descriptions),
    ...(await environmentSections(descriptions)),
  ]);
}

/** Notes each of `keys` that has no description, and throws for a description of a key that the parser lacks. */
export function blockSections(
  program: string,
  { blocks, keys }: { readonly blocks: readonly BlockDescription[]; readonly keys: ReadonlySet<string> },
  descriptions: Descriptions,
): string[] {
  const names = blocks.flatMap(({ path, keys: own }) => Object.keys(own).map((key) => (path ? `${path}.${key}` : key)));
  const unknown = names.filter((name) => !keys.has(name));
  if (unknown.length > 0) throw new Error(`the ${program} does not read these described keys: ${unknown.join(", ")}`);
  for (const key of keys) {
    const isDescribed = names.some((name) => name === key || name.startsWith(`${key}.`));
    if (!isDescribed) descriptions.require(`key ${key} of the ${program}`, undefined);
  }
  return blocks.flatMap(({ title, about = "", keys: own }) => [
    `### ${title}`,
    prose(about),
    table(
      ["key", "default", "description"],
      Object.entries(own).map(([key, entry]) => {
        const [text, preset = ""] = typeof entry === "string" ? [entry] : entry;
        return [code(key), prose(preset), descriptions.line(`key ${key} of the ${program}`, text)];
      }),
    ),
  ]);
}

function otherKeys(kind: keyof typeof OTHER_KEYS, column: string): string {
  const rows = Object.entries(OTHER_KEYS[kind]).flatMap(([block, notes]) =>
    [...Map.groupBy(Object.entries(notes), ([, note]) => note)].map(([note, entries]) => [
      block && code(block),
      entries.map(([key]) => code(key)).join(", "),
      prose(note),
    ]),
  );
  return table(["block", "key", column], rows);
}

function sealSections(descriptions: Descriptions): string[] {
  return [...KEY_SERVICE_KINDS].flatMap(([type, { settings }]) => [
    `### ${code(`seal "${type}"`)}`,
    table(
      ["key", "overriding variable", "fallback variable", "description"],
      Object.entries(settings).map(([key, { seal, shared = [], required, description }]) => [
        code(key),
        seal === undefined ? "" : code(seal),
        shared.map(code).join(", "),
        descriptions.line(`key ${key} of the seal ${type}`, description) + (required ? " Required." : ""),
      ]),
    ),
  ]);
}

const SEALS = `[Seals](../guides/operate/seals.md) explains how to use a key service. Every value can be \`file:///path\` or \`env://NAME\`,
which the node reads when it uses the service. An overriding variable takes precedence over the file, unless there are several
seals of that type. A fallback variable counts if the file lacks the key. \`BAO_\` works in place of \`VAULT_\`.`;
