/** The hints for forms and help say nothing that the handlers contradict. */
import { type FieldSchema, helpFor } from "@strongroom/logical";
import { BACKENDS } from "@strongroom/server/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { capturesOf, MOUNT_PATHS, pathOf, type Route, RouteTable } from "./route-table.ts";

beforeAll(cutOffNetwork);

/** Choices that need another value beside the sample's. */
const COMPANIONS: Readonly<Record<string, object>> = { "values=json": { direction: "push" } };

function checkNames({ name, definition: { fields, form = {} } }: Route): void {
  const { required = [], common = [], conditions = [] } = form;
  const first = [...required, ...common];
  expect(new Set(first).size, name).toBe(first.length);
  const named = [...first, ...conditions.flatMap((condition) => [condition.when, ...condition.fields])];
  expect(Object.keys(fields), name).toEqual(expect.arrayContaining(named));
  for (const { when, is } of conditions) {
    const { choices = [true, false] } = fields[when] ?? {};
    expect(["", ...choices], `${name} ${when}`).toEqual(expect.arrayContaining([...is]));
  }
  for (const [field, { choices, default: usual = "" }] of Object.entries(fields)) {
    if (choices !== undefined) expect(["", ...choices], `${name} ${field}`).toContain(usual);
  }
}

/** Returns the choices that get the same refusal as a made-up value. Undefined if the sample does not reach that check. */
async function refusedChoices(table: RouteTable, route: Route, name: string): Promise<unknown[] | undefined> {
  const { choices = [], type } = route.definition.fields[name] ?? {};
  const operation = route.definition.operations.update ? "update" : "read";
  const isCapture = capturesOf(route).includes(name);
  const errorOf = async (value: string | number): Promise<string | undefined> => {
    const path = pathOf(route, isCapture ? { [name]: String(value) } : {});
    const body = { ...route.sample, ...COMPANIONS[`${name}=${value}`], [name]: value };
    return (await table.send(operation, path, body)).error;
  };
  const madeUp = type === "int" ? 77 : "made-up";
  const refusal = await errorOf(madeUp);
  if (refusal === undefined || refusal === (await table.send(operation, pathOf(route), route.sample)).error)
    return undefined;
  const refused = [];
  for (const choice of choices) {
    if ((await errorOf(choice)) === refusal.replace(String(madeUp), String(choice))) refused.push(choice);
  }
  return refused.length === choices.length ? undefined : refused;
}

describe("the hints of forms", () => {
  const declared = new Set<FieldSchema>();
  const tried = new Set<FieldSchema>();

  it.each(MOUNT_PATHS)(
    "below %s name real fields, offer accepted choices, and require what is needed",
    async (mount) => {
      const table = await RouteTable.open(mount);
      for (const route of table.routes(mount)) {
        checkNames(route);
        for (const [name, field] of Object.entries(route.definition.fields)) {
          if (field.choices === undefined || tried.has(field)) continue;
          declared.add(field);
          const refused = await refusedChoices(table, route, name);
          if (refused !== undefined) tried.add(field);
          expect(refused ?? [], `${route.name} ${name}`).toEqual([]);
        }
        const [capture] = capturesOf(route).filter((name) => !route.definition.fields[name]?.choices);
        for (const name of route.definition.form?.required ?? []) {
          const { [name]: omitted, ...others } = route.sample;
          if (capture === undefined || omitted === undefined) continue;
          const { status } = await table.send("update", pathOf(route, { [capture]: "another" }), others);
          expect(status, `${route.name} without ${name}`).toBe(400);
        }
      }
      await table.close();
    },
  );

  it("were compared with the handler for most lists of choices", () => {
    expect(tried.size).toBeGreaterThan(declared.size / 2);
  });

  it("order the help of a path, and name choices and conditions there", () => {
    const database = BACKENDS.find(({ type }) => type === "database")?.create({ type: "database", options: new Map() });
    const help = (database && helpFor(database, "config/shop", "0")?.help) ?? "";
    const [common = "", advanced = ""] = help.split("## ADVANCED PARAMETERS");
    expect(common.match(/^ {4}\w+ \(.*/gm)?.slice(0, 2)).toEqual([
      "    name (string)",
      "    plugin_name (string, required)",
    ]);
    expect(common).toContain("Choices: postgresql-database-plugin, mysql-database-plugin");
    expect(common).toContain("A single text is split at its commas.");
    expect(advanced).toContain("Only if plugin_name is mongodb-database-plugin.");
  });
});
