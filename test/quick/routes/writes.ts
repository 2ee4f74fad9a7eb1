/** The writes of a mount, each with its sample. */
import type { Operation } from "@strongroom/logical";
import { capturesOf, pathOf, type Route, type RouteTable } from "./route-table.ts";
import { type Body, openMove, SAMPLE_CHANGES } from "./sample-changes.ts";

export interface Write {
  readonly route: Route;
  readonly operation: Operation;
  readonly name: string;
  readonly path: string;
  readonly body: Body;
  readonly token?: string | undefined;
  readonly change?: (typeof SAMPLE_CHANGES)[string] | undefined;
}

/** The writes that policies decide about. Deletions come last, those of parts before those of the whole. */
export function writesOf(
  table: RouteTable,
  mount: string,
  changes: typeof SAMPLE_CHANGES = SAMPLE_CHANGES,
): readonly Write[] {
  const system = table.node.core.systems.find((each) => each.mount.path === mount);
  const routes = table.routes(mount).filter(({ definition }) => {
    const access = system?.declaration(definition).access ?? definition.access;
    return access !== "login" && access !== "open";
  });
  const of = (operation: Operation, some: readonly Route[]): Write[] =>
    some
      .filter(({ definition }) => definition.operations[operation] !== undefined)
      .map((route) => {
        const name = `${operation} ${route.name}`;
        const change = changes[name] ?? (operation === "delete" ? undefined : changes[route.name]);
        const body = typeof change === "object" ? change : operation === "delete" ? {} : route.sample;
        return { route, operation, name, change, ...requestOf(route, body) };
      });
  const longestFirst = routes.toSorted((a, b) => b.name.length - a.name.length);
  const rank = ({ path }: Write): number => (path === "sys/move/cut-over" ? 1 : 0);
  const all = [...of("update", routes), ...of("patch", routes), ...of("delete", longestFirst)];
  // A move that was cut over takes no other write.
  return all.toSorted((a, b) => rank(a) - rank(b));
}

function requestOf(route: Route, { as: token, ...given }: Body): Pick<Write, "body" | "path" | "token"> {
  const body = Object.fromEntries(Object.entries(given).filter(([name]) => !capturesOf(route).includes(name)));
  return { body, path: pathOf(route, given as Record<string, string>), token: token as string | undefined };
}

export async function prepared(table: RouteTable, write: Write): Promise<Write> {
  const { route, change } = write;
  if (route.definition.move === "open") await openMove(table);
  return typeof change === "function" ? { ...write, ...requestOf(route, await change(table)) } : write;
}
