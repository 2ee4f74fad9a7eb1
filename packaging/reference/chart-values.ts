/** The page of the Helm chart's values, from the comments in its `values.yaml`. */
import { isMap, isNode, LineCounter, parseDocument, type YAMLMap } from "yaml";
import type { Descriptions } from "./descriptions.ts";
import { commentAbove } from "./library.ts";
import { code, type Page, page, prose, table } from "./markdown.ts";
import { read } from "./sources.ts";

const CHART = "packaging/helm/strongroom";

export interface ChartValue {
  readonly name: string;
  /** The default as the file has it. Undefined for a group of values. */
  readonly preset: string | undefined;
  readonly comment: string | undefined;
}

interface Schema {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
}

export function chartValuesPage(descriptions: Descriptions): Page {
  const inFile = chartValues(read(`${CHART}/values.yaml`));
  const schema = JSON.parse(read(`${CHART}/values.schema.json`)) as Schema;
  const values = [...inFile, ...onlyInSchema(schema, "", inFile)];
  const sections = [...Map.groupBy(values, ({ name }) => name.split(".")[0])].flatMap(([part, members]) => [
    `## ${part}`,
    prose(members.find(({ name, preset }) => name === part && preset === undefined)?.comment ?? ""),
    table(
      ["value", "default", "description"],
      members.flatMap(({ name, preset, comment }) =>
        preset === undefined ? [] : [[code(name), preset && code(preset), descriptions.line(`value ${name}`, comment)]],
      ),
    ),
  ]);
  return page("chart-values.md", { title: "Values of the Helm chart", source: `${CHART}/values.yaml` }, [
    "The names are those of Vault's chart where both have the same setting, and Helm refuses all others. " +
      "[The Helm chart](../guides/kubernetes/chart.md) describes common tasks.",
    ...sections,
  ]);
}

/** Returns the values and their groups, each with the comment directly above it. */
export function chartValues(source: string): ChartValue[] {
  const lineCounter = new LineCounter();
  const { contents } = parseDocument(source, { lineCounter });
  const lines = source.split("\n");
  const walk = (map: YAMLMap, prefix: string): ChartValue[] =>
    map.items.flatMap(({ key, value }) => {
      if (!isNode(key) || !isNode(value)) return [];
      const name = prefix + String(key.toJSON());
      const comment = commentAbove(lines, lineCounter.linePos(key.range?.[0] ?? 0).line - 1, "#");
      if (isMap(value) && !value.flow) return [{ name, preset: undefined, comment }, ...walk(value, `${name}.`)];
      return [{ name, preset: source.slice(value.range?.[0], value.range?.[1]), comment }];
    });
  return isMap(contents) ? walk(contents, "") : [];
}

/** Returns the values that the schema accepts in a group, and that `values.yaml` lacks. */
function onlyInSchema({ properties = {} }: Schema, prefix: string, values: readonly ChartValue[]): ChartValue[] {
  return Object.entries(properties).flatMap(([key, schema]) => {
    const value = values.find(({ name }) => name === prefix + key);
    if (value === undefined) return [{ name: prefix + key, preset: "", comment: schema.description }];
    return value.preset === undefined ? onlyInSchema(schema, `${value.name}.`, values) : [];
  });
}
