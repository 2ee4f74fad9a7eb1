/** Checks that `sys/capabilities` and `sys/policies/explain` agree with the outcome of real requests. */
import { approleFactory, userpassFactory } from "@strongroom/auth";
import { isOpen } from "@strongroom/core/endpoint";
import type { Backend, BackendFactory, Operation, PathDefinition } from "@strongroom/logical";
import { cubbyholeFactory, kvFactory } from "@strongroom/secrets";
import fc from "fast-check";
import { beforeAll, describe, expect, it } from "vitest";
import { authOf, bodyOf, TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const RUNS = 30;
const SEED = Number(process.env["STRONGROOM_SEED"] ?? 20_300_101);
const SHARES = 8;
const SEGMENTS = ["a", "b"] as const;
/** Operations and the capabilities that they need. `put` writes to an existing entry, `make` to a missing one. */
const ASKED = { get: "read", list: "list", put: "update", make: "create", delete: "delete" } as const;
type Asked = keyof typeof ASKED;

let node: TestNode;

beforeAll(async () => {
  node = new TestNode([kvFactory, cubbyholeFactory, approleFactory, userpassFactory]);
  await node.initialize();
  for (const type of ["approle", "userpass"]) await node.call("update", `sys/auth/${type}`, { body: { type } });
  await node.call("update", "sys/mounts/kv", { body: { type: "kv" } });
});

const segment = fc.constantFrom(...SEGMENTS);
const path = fc.array(segment, { minLength: 1, maxLength: 2 }).map((segments) => `kv/${segments.join("/")}`);
const pattern = fc
  .tuple(
    fc.array(fc.constantFrom(...SEGMENTS, "+"), { minLength: 1, maxLength: 2 }),
    fc.constantFrom("", "*", "/*", "/"),
  )
  .map(([segments, end]) => `kv/${segments.join("/")}${end}`)
  .filter((text) => !text.includes("+*"));
const rule = fc.record({
  pattern,
  capabilities: fc.oneof(
    { weight: 9, arbitrary: fc.subarray(["create", "read", "update", "delete", "list"], { minLength: 2 }) },
    { weight: 1, arbitrary: fc.constant(["deny"]) },
  ),
});
const policy = fc
  .array(rule, { minLength: 2, maxLength: 5 })
  .map((rules) =>
    rules.map((each) => `path "${each.pattern}" { capabilities = ${JSON.stringify(each.capabilities)} }`).join("\n"),
  );
const question = fc.record({ path, asked: fc.constantFrom(...(Object.keys(ASKED) as Asked[])) });

/** True if the request, when executed, passes the policy check. */
async function isLet(asked: Asked, at: string, token: string): Promise<boolean> {
  if (asked === "make") await node.call("delete", at);
  else await node.call("update", at, { body: { v: "1" } });
  const answer =
    asked === "get"
      ? node.call("read", at, { token })
      : asked === "list"
        ? node.call("list", `${at}/`, { token })
        : asked === "delete"
          ? node.call("delete", at, { token })
          : node.call("update", at, { token, body: { v: "2" } });
  return !(await wireCode(answer)).startsWith("permission_denied");
}

describe("enforcement", () => {
  it("agrees with sys/capabilities and sys/policies/explain", async () => {
    const seen = { allowed: 0, denied: 0 };
    await fc.assert(
      fc.asyncProperty(
        fc.tuple(policy, policy),
        fc.array(question, { minLength: 8, maxLength: 8 }),
        async (texts, all) => {
          for (const [i, text] of texts.entries()) {
            await node.call("update", `sys/policies/acl/p${i}`, { body: { policy: text } });
          }
          const made = await node.call("update", "auth/token/create", { body: { policies: ["p0", "p1"] } });
          const { token } = authOf(made);
          for (const { path: named, asked } of all) {
            const at = asked === "list" ? `${named}/` : named;
            const told = { token, paths: [at] };
            const capabilities = bodyOf(await node.call("update", "sys/capabilities", { body: told })) as {
              readonly capabilities: readonly string[];
            };
            const own = bodyOf(await node.call("update", "sys/capabilities-self", { token, body: { paths: [at] } }));
            const explained = bodyOf(
              await node.call("update", "sys/policies/explain", { body: { token, path: at, operation: ASKED[asked] } }),
            ) as { readonly allowed: boolean };
            const done = await isLet(asked, named, token);
            expect({
              capabilities: capabilities.capabilities.includes(ASKED[asked]),
              explained: explained.allowed,
              own,
            }).toEqual({ capabilities: done, explained: done, own: capabilities });
            if (done) seen.allowed++;
            else seen.denied++;
          }
        },
      ),
      { numRuns: RUNS, seed: SEED },
    );
    expect(Math.min(seen.allowed, seen.denied)).toBeGreaterThan(RUNS);
  });

  it("agrees with sys/policies/explain on every served path, including root-protected ones", async () => {
    const all = servedPaths();
    // Names in the case of the request, and in lower case, which is the canonical form of some.
    const wide = fc
      .tuple(fc.constantFrom(...all), fc.nat(3), fc.constantFrom("", "*", "+"), fc.boolean())
      .map(([{ path: asked }, cut, end, lower]) => {
        const at = lower ? asked.toLowerCase() : asked;
        const kept = at.split("/").slice(0, cut + 1);
        if (end === "*") return `${kept.join("/")}*`;
        return end === "+" ? at.replace(kept.at(-1) as string, "+") : at;
      });
    const granted = fc.subarray(["create", "read", "update", "patch", "delete", "list", "sudo"], { minLength: 3 });
    const rules = fc.array(
      fc.tuple(wide, fc.oneof({ weight: 5, arbitrary: granted }, { weight: 1, arbitrary: fc.constant(["deny"]) })),
      { minLength: 4, maxLength: 12 },
    );
    const seen = { allowed: 0, denied: 0, sudo: 0 };
    let turn = 0;
    await fc.assert(
      fc.asyncProperty(rules, async (written) => {
        const text = [...written, ["sys/*", ["read", "update", "list"]] as const]
          .map(([at, capabilities]) => `path "${at}" { capabilities = ${JSON.stringify(capabilities)} }`)
          .join("\n");
        await node.call("update", "sys/policies/acl/served", { body: { policy: text } });
        const { token } = authOf(await node.call("update", "auth/token/create", { body: { policies: ["served"] } }));
        // Each policy is tried on a share of the paths, so that all paths are covered in turn.
        const share = all.filter((_, i) => i % SHARES === turn % SHARES);
        turn++;
        for (const { path: at, operation, asked } of share) {
          const body = { token, path: at, operation };
          const told = bodyOf(await node.call("update", "sys/policies/explain", { body })) as {
            readonly allowed: boolean;
            readonly suggestion: string;
          };
          // The engine does not exist, so an allowed request fails before it does anything.
          const engine = { mountPath: "none", type: "none", version: "0" };
          // The handler of a search makes the check itself, and changes nothing.
          const searches = at === "sys/audit-search" || at === "sys/unreported-readers";
          const options = { token, body: {}, ...(searches ? undefined : { engine }) };
          const code = await wireCode(node.call(asked, at, options));
          expect({ operation, at, allowed: told.allowed, text }).toEqual({
            operation,
            at,
            allowed: !code.startsWith("permission_denied"),
            text,
          });
          if (told.allowed) seen.allowed++;
          else seen.denied++;
          if (told.suggestion.includes("sudo")) seen.sudo++;
        }
      }),
      { numRuns: SHARES, seed: SEED },
    );
    expect(Math.min(seen.allowed, seen.denied, seen.sudo)).toBeGreaterThan(SHARES);
  });
});

interface Served {
  readonly path: string;
  /** As policies see it: a write to a missing entry is a create, if the path can tell. */
  readonly operation: Operation;
  readonly asked: Operation;
}

/** Every operation that needs a token, on every path, with a name in capitals for each capture. */
function servedPaths(): readonly Served[] {
  type Mounted = readonly [string, Backend, (path: PathDefinition, operation: Operation) => boolean];
  const engine = (at: string, factory: BackendFactory): Mounted => [
    at,
    factory.create({ type: factory.type, options: new Map() }),
    () => false,
  ];
  const mounted: readonly Mounted[] = [
    ...node.core.systems.map(
      (system): Mounted => [
        system.mount.path,
        system.backend,
        (path, operation) => isOpen(system.declaration(path), operation),
      ],
    ),
    engine("auth/approle/", approleFactory),
    engine("auth/userpass/", userpassFactory),
    engine("kv/", kvFactory),
  ];
  return mounted.flatMap(([mount, backend, open]) =>
    backend.paths.flatMap((path) => {
      const at = `${mount}${path.pattern.replace(/[:*]\w+/g, "Name")}`;
      const operations = (Object.keys(path.operations) as Operation[]).filter((operation) => !open(path, operation));
      return operations.map((declared) => {
        const asked = declared === "create" ? "update" : declared;
        return { path: at, operation: asked === "update" && path.existence !== undefined ? "create" : asked, asked };
      });
    }),
  );
}
