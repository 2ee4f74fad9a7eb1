/**
 * Tries other spellings of every name in every route. If a handler treats a spelling as the same name, a deny on one must
 * stop the other. A route that normalizes a name without declaring it in `names` or `caseless` fails here.
 */

import type { Operation } from "@strongroom/logical";
import { SeededRandom } from "@strongroom/runtime/testing";
import { authOf } from "@strongroom/system/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { capturesOf, MOUNT_PATHS, pathOf, type Route, RouteTable } from "./route-table.ts";
import { SAMPLE_CAPTURES, SAMPLE_NAME } from "./samples.ts";

const random = new SeededRandom(1);

const SPELLINGS: readonly ((name: string) => string)[] = [
  (name) => name.toUpperCase(),
  (name) =>
    name.replace(/./g, (letter, at) => (at === 1 || (random.bytes(1)[0] ?? 0) < 128 ? letter.toUpperCase() : letter)),
  (name) => ` ${name} `,
  (name) => name.replace("a", "ａ"),
  (name) => name.replace("a", "a\u00ad"),
  (name) => `${name}/`,
];

/** Routes whose objects no sample can create. */
const WITHOUT_OBJECT: readonly RegExp[] = [
  // The server chooses the id, or the object refers to such an id.
  /\/id\/:id$|:method_id$|:key_ref$|^identity\/mfa\/login-enforcement\//,
  // The object needs another system, or a name or document of one.
  /^database\/static-roles\/|^ldap\/(static-role|library)\/|^auth\/aws\/config\/sts\/|^auth\/cert\/crls\//,
  /^azure\/roles\/|^gcp\/(roleset|(static|impersonated)-account)\//,
  // The sample of a plugin has no version to pin. The name has one spelling.
  /^sys\/plugins\/pins\//,
  // The sample's name is taken by a mount.
  /^sys\/namespaces\//,
  // The sample's name is taken by an entity.
  /^identity\/invitation\//,
  // The name has a mount, a role and a holder. `sharing/lead.test.ts` tries its spellings.
  /^sys\/share(?:s|-plan)\//,
  // The name is a folder of a mount, which has one spelling.
  /^sys\/protection(?:s|-plan)\//,
  // This route only explains the paths of version 2.
  /^kv2\/\*path$/,
];

/** Some routes that must be found to ignore case, which shows that the walk reaches their objects. */
const KNOWN_TO_FOLD = [
  "sys/policies/acl/*name",
  "identity/entity/name/*name",
  "identity/group/name/*name",
  "ldap/role/*name",
  "auth/userpass/login/:username",
  "auth/userpass/users/:username/password",
  "auth/approle/role/:role_name/secret-id",
  "auth/ldap/groups/*name",
];

/** One operation of a route, with one of its captures varied. */
interface Probe {
  readonly route: Route;
  readonly operation: Operation;
  readonly capture: string;
}

class Walk {
  readonly #table: RouteTable;
  readonly #tokens = new Map<string, string>();
  #absentNames = 0;

  constructor(table: RouteTable) {
    this.#table = table;
  }

  /** The spellings that get the response of the sample's name, where a name without an object gets another one. */
  async sameNames(probe: Probe): Promise<readonly string[]> {
    const absent = await this.#outcome(probe, `absent${this.#absentNames++}`);
    // Such a write creates an object for any name. The route's read finds out whether the names are the same.
    if (probe.operation === "update" && absent.startsWith("2")) return [];
    const same: string[] = [];
    for (const name of SPELLINGS.map((spell) => spell(SAMPLE_NAME))) {
      const outcome = await this.#outcome(probe, name);
      if (outcome !== absent && outcome === (await this.#outcome(probe, SAMPLE_NAME))) same.push(name);
    }
    return same;
  }

  /** True if a deny on the one name stops a request with the other. */
  async stops(
    { route, operation, capture }: Probe,
    names: { readonly denied: string; readonly asked: string },
  ): Promise<boolean> {
    const token = await this.#tokenWithout(pathOf(route, { [capture]: names.denied }));
    const path = pathOf(route, { [capture]: names.asked });
    const system = this.#table.node.core.systems.find(({ mount }) => mount.path === route.mount);
    const { access = "token" } = system?.declaration(route.definition) ?? route.definition;
    if (["token", "policy", "sudo"].includes(access))
      return (await this.#table.send(operation, path, route.sample, token)).status === 403;
    // No policy applies to a path such as a login. Its quotas and leases get the same resolved path as this question.
    const { data } = await this.#table.send("update", "sys/capabilities", { token, path });
    return JSON.stringify(data).includes('"capabilities":[') && !JSON.stringify(data).includes('"sudo"');
  }

  async #outcome({ route, operation, capture }: Probe, name: string): Promise<string> {
    const fields = operation === "update" ? route.sample : {};
    const { status, error = "" } = await this.#table.send(operation, pathOf(route, { [capture]: name }), fields);
    return `${status} ${error.replaceAll(name, "NAME").replaceAll(SAMPLE_NAME, "NAME")}`;
  }

  async #tokenWithout(path: string): Promise<string> {
    const known = this.#tokens.get(path);
    if (known !== undefined) return known;
    const name = `walk-${this.#tokens.size}`;
    const policy = `path "*" { capabilities = ["create", "read", "update", "list", "sudo"] }
      path "${path}" { capabilities = ["deny"] }`;
    await this.#table.node.call("update", `sys/policies/acl/${name}`, { body: { policy } });
    const { token } = authOf(
      await this.#table.node.call("update", "auth/token/create", { body: { policies: [name] } }),
    );
    this.#tokens.set(path, token);
    return token;
  }
}

function probesOf(route: Route, operation: Operation): readonly Probe[] {
  if (route.definition.operations[operation] === undefined) return [];
  return capturesOf(route)
    .filter((capture) => !(capture in SAMPLE_CAPTURES))
    .map((capture) => ({ route, operation, capture }));
}

function managesObjects(route: Route): boolean {
  return (["read", "update", "delete"] as const).every((operation) => probesOf(route, operation).length > 0);
}

/** Creates the objects that need no settings, and returns the routes that still have none. */
async function withoutObjects(table: RouteTable, routes: readonly Route[]): Promise<readonly string[]> {
  const missing: string[] = [];
  for (const route of routes.filter(managesObjects)) {
    const exists = async (): Promise<boolean> => (await table.send("read", pathOf(route))).status < 300;
    if (!(await exists())) await table.send("update", pathOf(route), route.sample);
    if (!(await exists())) missing.push(route.name);
  }
  return missing;
}

beforeAll(cutOffNetwork);

describe.each(MOUNT_PATHS)("the routes of %s", (mount) => {
  it("give one decision to all spellings that reach the same object", async () => {
    const table = await RouteTable.open(mount);
    const walk = new Walk(table);
    const routes = table.routes(mount);
    const missing = await withoutObjects(table, routes);
    const folding = new Set<string>();
    const bypasses: string[] = [];
    for (const probe of (["read", "update"] as const).flatMap((operation) =>
      routes.flatMap((route) => probesOf(route, operation)),
    )) {
      for (const name of await walk.sameNames(probe)) {
        folding.add(probe.route.name);
        // A rule that ends in a slash may be meant for a folder of that name.
        const pairs = [
          { denied: SAMPLE_NAME, asked: name },
          ...(name.endsWith("/") ? [] : [{ denied: name, asked: SAMPLE_NAME }]),
        ];
        for (const pair of pairs) {
          if (!(await walk.stops(probe, pair)))
            bypasses.push(`${probe.operation} ${probe.route.name}: ${JSON.stringify(pair)}`);
        }
      }
    }
    await table.close();
    expect.soft(bypasses).toEqual([]);
    expect.soft([...folding]).toEqual(expect.arrayContaining(KNOWN_TO_FOLD.filter((name) => name.startsWith(mount))));
    const unexplained = missing.filter((name) => !WITHOUT_OBJECT.some((pattern) => pattern.test(name)));
    expect.soft(unexplained, "routes that need a body in samples.ts").toEqual([]);
  });
});
