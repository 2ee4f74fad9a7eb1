import { type BackendFactory, defineBackend, definePath } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { tokenScene } from "@strongroom/system/testing";
import { expect, it } from "vitest";

/** An engine whose one path calls `during` while it runs, and writes only on request. */
function engine(
  type: string,
  options: { readonly mostlyReads?: true },
  during: () => Promise<unknown>,
): BackendFactory {
  const backend = defineBackend({
    type,
    help: "For tests.",
    ...options,
    paths: [
      definePath({
        pattern: "compute",
        effect: "setting",
        fields: { store: { type: "bool", description: "Whether to write.", default: false } },
        operations: {
          update: {
            summary: "Compute.",
            handler: async ({ storage }, _request, fields) => {
              await during();
              if (fields.get("store")) storage.put("stored", utf8("yes"));
              return { kind: "data", data: { stored: storage.get("stored") !== undefined } };
            },
          },
        },
        synopsis: "Computes.",
        description: "For tests.",
      }),
    ],
  });
  return { type, category: "secret", create: () => backend };
}

it("an engine that mostly reads computes once despite concurrent writes, and can write", async () => {
  let runs = 0;
  const during = async (): Promise<void> => {
    runs++;
    await world.call("update", `secret/data/other`, { body: { data: { runs } } });
  };
  const factories = [engine("reading", { mostlyReads: true }, during), engine("writing", {}, during)];
  const world = await tokenScene({ role: "leader", backends: factories });
  const compute = async (type: string, store = false): Promise<number> => {
    runs = 0;
    const answer = await world.call("update", `${type}/compute`, { body: { store } });
    expect(answer).toMatchObject({ data: { stored: store } });
    return runs;
  };
  for (const type of ["reading", "writing"]) await world.call("update", `sys/mounts/${type}`, { body: { type } });
  await world.call("update", "secret/data/other", { body: { data: {} } });
  expect(await compute("writing")).toBeGreaterThan(1);
  expect(await compute("reading")).toBe(1);
  expect(await compute("reading", true)).toBe(1);
});
