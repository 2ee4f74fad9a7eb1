import { readFileSync } from "node:fs";
import { ERROR_MEANINGS } from "@strongroom/api/testing";
import { CATALOGUE } from "@strongroom/catalogue";
import { COMMANDS } from "@strongroom/cli/testing";
import { present } from "@strongroom/runtime";
import { kvFactory } from "@strongroom/secrets";
import { describe, expect, it, onTestFinished } from "vitest";
import { chartValues } from "../../../packaging/reference/chart-values.ts";
import { commandsPage } from "../../../packaging/reference/commands.ts";
import { blockSections } from "../../../packaging/reference/configuration.ts";
import { agentKeys, serverKeys } from "../../../packaging/reference/configuration-keys.ts";
import { DEFAULTS_GUIDE, withOpenSettings } from "../../../packaging/reference/defaults-guide.ts";
import { Descriptions } from "../../../packaging/reference/descriptions.ts";
import { variablesIn } from "../../../packaging/reference/environment.ts";
import { errorsPage } from "../../../packaging/reference/errors.ts";
import { endpointSections } from "../../../packaging/reference/http-endpoints.ts";
import { type Declaration, libraryPage } from "../../../packaging/reference/library.ts";
import { goDeclarations } from "../../../packaging/reference/library-go.ts";
import { nodeDeclarations } from "../../../packaging/reference/library-node.ts";
import { pythonDeclarations } from "../../../packaging/reference/library-python.ts";
import { paragraphs, prose, table } from "../../../packaging/reference/markdown.ts";
import { metricsIn } from "../../../packaging/reference/metrics.ts";
import { OIDC_GUIDE, withRecipes } from "../../../packaging/reference/oidc-guide.ts";
import { PrintedFields } from "../../../packaging/reference/printed-fields.ts";
import { reference } from "../../../packaging/reference/reference.ts";

describe("the reference", () => {
  it("has a description of every field, flag, key, variable, metric, value, code and public name", async () => {
    const { pages, missing } = await reference();
    expect(missing).toEqual([]);
    const textOf = (path: string) => pages.find((page) => page.path === path)?.text;
    expect(textOf("http/secrets/kv.md")).toContain("| `cas_required` | boolean |");
    expect(textOf("http/sys.md")).toContain("[`sys/health`](sys/node.md#syshealth)");
    expect(textOf("commands.md")).toContain("| `-key-shares=N` | 5 |");
    expect(textOf("commands.md")?.split("| Print only this field's value. |")).toHaveLength(2);
    expect(textOf("http/auth/oidc.md")).toContain("are those of [Auth method jwt](../auth/jwt.md).");
    expect(textOf("metrics.md")).toContain("| `strongroom_responses_total` | counter | `protocol`, `status` |");
    expect(textOf("chart-values.md")).toContain("| `server.ha.replicas` | `3` |");
    expect(textOf("errors.md")).toContain("## sealed\n\nHTTP 503, gRPC `UNAVAILABLE`.");
    expect(textOf("libraries/node.md")).toContain("### `Kv.put`");
    expect(textOf("libraries/go.md")).toContain("### `KV.Put`");
    expect(textOf("libraries/python.md")).toContain("### `KV.put`");
  }, 120_000);
});

it("a table of fields refers only to rows that an earlier one has printed unchanged", () => {
  const rows = (names: string) => Array.from(names, (name) => [name, "string"]);
  const printed = new PrintedFields();
  expect(printed.add("one", rows("abcde"))).toEqual({ own: rows("abcde"), references: [] });
  expect(printed.add("two", [...rows("abcdwxyz"), ["e", "integer"]])).toEqual({
    own: [...rows("wxyz"), ["e", "integer"]],
    references: ["Fields as in [`one`](#one): a, b, c, d."],
  });
  expect(printed.add("three", rows("abcdewxyz")).references).toEqual([
    "Fields as in [`one`](#one): a, b, c, d, e.",
    "Fields as in [`two`](#two): w, x, y, z.",
  ]);
  expect(printed.add("few", rows("abc"))).toEqual({ own: rows("abc"), references: [] });
});

it("the guide on OIDC has the recipes of the console", () => {
  const guide = readFileSync(new URL(`../../../${OIDC_GUIDE}`, import.meta.url), "utf8");
  expect(guide).toBe(withRecipes(guide));
});

it("the guide on safe defaults has the rules of the routes", () => {
  const guide = readFileSync(new URL(`../../../${DEFAULTS_GUIDE}`, import.meta.url), "utf8");
  expect(guide).toBe(withOpenSettings(guide, CATALOGUE));
});

describe("a name without a description", () => {
  const missingIn = (declarations: readonly Declaration[]): string[] => {
    const descriptions = new Descriptions();
    libraryPage({ file: "", title: "", language: "", folder: "x", lead: [], declarations }, descriptions);
    return descriptions.missing.map((name) => name.replace(" in x", ""));
  };

  it("is noticed in TypeScript", () => {
    const source = `/** The file. */

export class A {
  /** Known. */
  readonly known = 1;
  readonly field = 1;
  #hidden = 1;
  method(): void {}
}`;
    expect(missingIn(nodeDeclarations(source))).toEqual(["A", "A.field", "A.method"]);
  });

  it("is noticed in Go", () => {
    const source = `// An A is known.
type A struct {
\tKnown  int // Known.
\tField  int
\thidden int
}

func (a *A) Method() {}

const (
\tLimit = 1
)
`;
    expect(missingIn(goDeclarations(source))).toEqual(["A.Field", "A.Method", "Limit"]);
  });

  it("is noticed in Python", () => {
    const source = `class A:
    """Known."""

    #: Known.
    known: int
    field: int

    def _hidden(self) -> None:
        pass

    async def method(
        self,
    ) -> None:
        pass
`;
    expect(missingIn(pythonDeclarations(source))).toEqual(["A.field", "A.method"]);
  });

  it("is noticed among the keys of a configuration, as is the description of a key that does not exist", () => {
    const descriptions = new Descriptions();
    const blocks = [{ path: "a", title: "", keys: { known: "Known." } }];
    blockSections("server", { blocks, keys: new Set(["a", "a.known", "a.new"]) }, descriptions);
    expect(descriptions.missing).toEqual(["key a.new of the server"]);
    expect(() => blockSections("server", { blocks, keys: new Set() }, descriptions)).toThrow("a.known");
    expect(serverKeys()).toContain("storage.retry_join.leader_ca_cert_file");
    expect(agentKeys()).toContain("auto_auth.method.config.jwt_exp");
  });

  it("is noticed among the fields of an endpoint, the flags of a command and the error codes", async () => {
    const replace = (object: object, key: string, value: unknown): void => {
      const original: unknown = Reflect.get(object, key);
      onTestFinished(() => void Reflect.set(object, key, original));
      Reflect.set(object, key, value);
    };
    const descriptions = new Descriptions();
    const kv = present(kvFactory.create({ type: "kv", options: new Map() }).paths[0], "KV has a path");
    const definition = { ...kv, fields: { added: { type: "int", description: "" } } } as const;
    endpointSections([{ path: "kv", definition, notes: [] }], descriptions);
    const { flags } = await present(COMMANDS["operator init"], "the command exists").load();
    replace(present(flags["custodians"], "the flag exists"), "help", "");
    await commandsPage(descriptions);
    replace(ERROR_MEANINGS, "sealed", undefined);
    errorsPage(descriptions);
    expect(descriptions.missing).toEqual(
      expect.arrayContaining(["added of kv", "-custodians of operator init", "error sealed"]),
    );
  });

  it("is noticed among chart values, metrics and variables", () => {
    expect(chartValues("# Group.\na:\n  # Known.\n  b: 1\n  c: { d: 1 }\n")).toEqual([
      { name: "a", preset: undefined, comment: "Group." },
      { name: "a.b", preset: "1", comment: "Known." },
      { name: "a.c", preset: "{ d: 1 }", comment: undefined },
    ]);
    expect(
      metricsIn("a.ts", 'const help = "Known."; m.gauge("a", help, { b }); m.counter("c", text, labels);'),
    ).toEqual([
      { file: "a.ts", kind: "gauge", name: "a", help: "Known.", labels: ["b"] },
      { file: "a.ts", kind: "counter", name: "c", help: undefined, labels: undefined },
    ]);
    expect(variablesIn('fromEnvironment(context.environment, "A"); environment["STRONGROOM_B"]')).toEqual(["A", "B"]);
  });
});

describe("a description", () => {
  it("stays text, except for code in backticks", () => {
    expect(prose("<name>, *, [a](b), _x, a_b\n and `<a>*`")).toBe("\\<name>, \\*, \\[a\\](b), \\_x, a_b and `<a>*`");
    expect(table(["a", "empty"], [["x | y", ""]])).toBe("| a |\n|---|\n| x \\| y |");
  });

  it("keeps its examples and lists", () => {
    expect(paragraphs("One\ntwo:\n- a\n  b\n- c\n\n  run\n    more\n\nEnd.")).toEqual([
      "One two:\n\n- a b\n- c",
      "```text\nrun\n  more\n```",
      "End.",
    ]);
  });
});
