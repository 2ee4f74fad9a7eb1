/** The page of the fields and operations that Vault has and Strongroom lacks. */
import type { Backend, FieldSchema } from "@strongroom/logical";
import { BACKENDS } from "@strongroom/server/testing";
import { TestNode } from "@strongroom/system/testing";
import { lackingFields } from "./catalogue.ts";
import { code, type Page, page, prose, table } from "./markdown.ts";

interface Mounted {
  readonly mount: string;
  readonly backend: Backend;
}

/** More paths of one row are counted, not named. */
const PATHS_MAX = 4;

export async function lackingPage(): Promise<Page> {
  const node = new TestNode(BACKENDS, { background: false });
  const own = node.core.systems.map(({ mount, backend }) => ({ mount: mount.path, backend }));
  await node.core.close();
  const others = BACKENDS.map((factory) => ({
    mount: `${factory.category === "auth" ? "auth/" : ""}${factory.type}/`,
    backend: factory.create({ type: factory.type, options: new Map() }),
  }));
  const mounts = [...own, ...others].sort((a, b) => (a.mount < b.mount ? -1 : 1));
  const head = {
    title: "Vault's fields and operations that Strongroom lacks",
    source: "the declarations of the backends",
  };
  return page("lacking.md", head, [
    "Every other field and operation that Vault describes for the [engines and auth methods here](compatibility.md) works. " +
      "The same rules hold inside objects, such as the `config` of a mount and the items of `batch_input`. " +
      "A name that Vault does not know either is ignored with a warning.",
    "## Refused fields",
    "Ignoring one of these would give a wrong or unprotected result, so a request with it gets 400. An empty value and the default pass.",
    table(["paths", "fields", "instead"], fieldRows(mounts, "refused")),
    "## Fields without an effect",
    "These are accepted, most of them with a warning unless they have their default. If Vault's read of an object returns such a " +
      "field, so does the read here, with the value that was written.",
    table(["paths", "fields", "why"], fieldRows(mounts, "no-effect")),
    "## Missing operations",
    "These paths, and all below them, return 404. A path that lacks only the named operations may return 405. The error names the " +
      "feature, and `+` is any segment.",
    table(["paths", "missing", "instead"], mounts.flatMap(operationRows)),
  ]);
}

/** Fields with the same description on the same paths share a row. */
function fieldRows(mounts: readonly Mounted[], decision: FieldSchema["lacking"]): string[][] {
  const uses = mounts.flatMap(({ mount, backend }) =>
    backend.paths.flatMap(({ pattern, fields }) =>
      lackingFields(fields)
        .filter(([, field]) => field.lacking === decision)
        .map(([name, field]) => ({
          path: mount + pattern.replaceAll(/[:*](\w+)/g, "{$1}"),
          name: code(name) + (field.default ? ` (default ${code(String(field.default))})` : ""),
          description: field.description,
        })),
    ),
  );
  const fields = [...Map.groupBy(uses, ({ name, description }) => name + description).values()].flatMap((same) =>
    same.slice(0, 1).map((use) => ({ ...use, paths: pathList(same.map(({ path }) => path)) })),
  );
  return [...Map.groupBy(fields, ({ paths, description }) => paths + description).values()].flatMap((same) =>
    same
      .slice(0, 1)
      .map(({ paths, description }) => [paths, same.map(({ name }) => name).join(", "), prose(description)]),
  );
}

/** Names a path of each mount, however many mounts there are. */
function pathList(paths: readonly string[]): string {
  const byMount = Map.groupBy(paths, (path) => /^(?:auth\/)?[^/]+/.exec(path)?.[0]);
  return [...byMount.values()]
    .map((some) => {
      const named = some.slice(0, PATHS_MAX).map(code).join(", ");
      return some.length > PATHS_MAX ? `${named} and ${some.length - PATHS_MAX} more` : named;
    })
    .join(", ");
}

function operationRows({ mount, backend }: Mounted): string[][] {
  return (backend.missing ?? []).map(({ paths, only, feature, instead }) => [
    paths.map((path) => code(mount + path)).join(", ") + (only ? ` (${only.join(", ")})` : ""),
    prose(feature),
    prose(instead),
  ]);
}
