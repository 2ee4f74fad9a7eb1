import { maxTextLength, type Operation, UNAUTHENTICATED_JSON_LIMITS } from "@strongroom/logical";
import { SeededRandom } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { type Answer, capturesOf, isWrite, MOUNT_PATHS, pathOf, RouteTable } from "./route-table.ts";
import { textFields, valueWith } from "./text-fields.ts";

/** What parsers and regular expressions scan for. */
const UNITS = [
  "a",
  "A",
  "0",
  " ",
  "/",
  "%",
  "=",
  "{",
  "{{",
  "*",
  ".",
  "a.",
  "-",
  ":",
  ",",
  "(",
  "[",
  "\\",
  '"',
  "\n",
  "é",
];
/** Those that a path may contain. */
const PATH_UNITS = ["a", "A", "0", " ", "%", "=", "{", "*", "a.", "-", ":", "é"];
/** The length for fields whose limit is greater, to keep the walk short. */
const LONGEST = 64 * 1024;

let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
});
afterAll(() => restoreNetwork());

/** A run of one unit that ends in another, so that a pattern for the run fails only at its end. */
function repetitive(random: SeededRandom, units: readonly string[], length: number): string {
  const pick = (): string => units[random.below(units.length)] ?? "";
  return (
    pick()
      .repeat(length)
      .slice(0, length - 2) + pick().repeat(2).slice(0, 2)
  );
}

/** Vault returns 500 for some refusals and for an external system that is not reachable. Any other 5xx is a fault. */
function isFault({ status, code }: Answer): boolean {
  return status >= 500 && code !== "legacy_refusal" && code !== "external_error";
}

describe.each(MOUNT_PATHS)("long repetitive text below %s", (mount) => {
  const random = new SeededRandom(MOUNT_PATHS.indexOf(mount) + 1);
  let table: RouteTable;
  beforeAll(async () => {
    table = await RouteTable.open(mount);
    // Some routes read their fields only while a move is open.
    await table.call("update", "sys/move", { source: "old/", addresses: ["http://127.0.0.1:1"] });
  });
  afterAll(() => table.close());

  it("is refused in every field once it exceeds the field's limit", async () => {
    for (const route of table.routes(mount)) {
      for (const { operation, name, schema } of textFields(route)) {
        const max = maxTextLength(schema);
        if (max === Number.POSITIVE_INFINITY || route.definition.rawBody) continue;
        const fields = { ...route.sample, [name]: valueWith(schema, "a".repeat(max + 1)) };
        const { status, error, code } = await table.send(operation, pathOf(route), fields);
        // A request without a token meets the limit of its body first.
        if (code === "body_too_large" && max >= UNAUTHENTICATED_JSON_LIMITS.maxBytes) continue;
        expect({ status, error }, `${route.name} ${name}`).toEqual({
          status: 400,
          error: expect.stringMatching(`^field "${name}" .*longer than ${max} `),
        });
      }
    }
  });

  it("causes no server error in any field", async () => {
    const failures: string[] = [];
    for (const route of table.routes(mount)) {
      for (const { operation, name, schema } of textFields(route)) {
        const text = repetitive(random, UNITS, Math.min(maxTextLength(schema), LONGEST));
        const fields = { ...route.sample, [name]: valueWith(schema, text) };
        const answer = await table.send(operation, pathOf(route), fields);
        if (isFault(answer)) failures.push(`${route.name} ${name} ${text.slice(0, 4)}: ${answer.error?.slice(0, 200)}`);
      }
    }
    expect(failures).toEqual([]);
  });

  it("causes no server error in any capture", async () => {
    const failures: string[] = [];
    for (const route of table.routes(mount)) {
      for (const name of capturesOf(route)) {
        for (const length of [200, 2000, 4000, LONGEST]) {
          const path = pathOf(route, { [name]: repetitive(random, PATH_UNITS, length) });
          for (const operation of Object.keys(route.definition.operations) as Operation[]) {
            const answer = await table.send(operation, path, isWrite(operation) ? route.sample : {});
            if (isFault(answer))
              failures.push(`${operation} ${route.name} ${name} ${length}: ${answer.error?.slice(0, 200)}`);
          }
        }
      }
    }
    expect(failures).toEqual([]);
  });
});
