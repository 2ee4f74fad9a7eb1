/** A route that waits for another system declares how long, since the clients would otherwise give up before it. */
import { OUTSIDE_LIMIT_MS, type PathDefinition } from "@strongroom/logical";
import { BACKENDS } from "@strongroom/server/testing";
import { expect, it } from "vitest";

const backends = BACKENDS.map((factory) => factory.create({ type: factory.type, options: new Map() }));

/** Returns the routes that match, and names their operations without enough time. */
function withoutTime(matches: (backend: (typeof backends)[number], route: PathDefinition) => boolean): string[] {
  const routes = backends.flatMap((backend) =>
    backend.paths.filter((route) => matches(backend, route)).map((route) => ({ type: backend.type, ...route })),
  );
  expect(routes.length).toBeGreaterThan(5);
  return routes.flatMap(({ type, pattern, operations }) =>
    Object.entries(operations)
      .filter(([, { longestMs = 0 }]) => longestMs < OUTSIDE_LIMIT_MS)
      .map(([operation]) => `${type}: ${operation} ${pattern}`),
  );
}

it("each credential that is revoked at another system declares its time", () => {
  expect(withoutTime((backend, { leased }) => "revoke" in backend && leased === true)).toEqual([]);
});

it("each login of a method that asks another system at a renewal declares its time", () => {
  const isLogin = ({ access, pattern }: PathDefinition): boolean => access === "login" && pattern.startsWith("login");
  expect(withoutTime((backend, route) => "prepareRenewal" in backend && isLogin(route))).toEqual([]);
});

it("each rotation of a root credential declares its time", () => {
  expect(withoutTime((_, { pattern }) => pattern.includes("rotate-root"))).toEqual([]);
});
