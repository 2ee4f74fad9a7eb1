/** The laws of sharing, for random policies, names and orders. */
import type { AclOperation } from "@strongroom/policy";
import {
  type Api,
  accessTo,
  endApproval,
  moveShares,
  requireApproval,
  SharingError,
  share,
  shareWithApplication,
  unshare,
} from "@strongroom/workflows/shares";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ALL, folder, GATE, Office, rule } from "./office.ts";

const PEOPLE = ["ann", "bob", "carl"];
const SECRETS = ["top", "a/x", "a/b/x", "a/b/c/x", "a/d/x", "ab/x", "z/b/x"];
const FOLDERS = ["", "a/", "a/b/", "a/b/c/", "a/d/", "ab/", "z/"];
const RUNS = Number(process.env["SHARING_RUNS"] ?? 1);

type Standing = "open" | "gated" | "denied" | "lacking";

const GRANTS = fc.constantFrom(["read", "list"], ["list"], ["read", "update"], ["create", "update"], ALL, ALL, [
  "deny",
]);
const RULE = fc.record({
  section: fc.constantFrom("data/", "data/", "metadata/", "+/", ""),
  rest: fc.constantFrom("*", "*", "*", "a/*", "a*", "a/b/*", "a/b/x", "+/b/*", "+/x", "a/b/c/*", "a/", "z/*"),
  capabilities: GRANTS,
  isGated: fc.constantFrom(false, false, false, true),
});
const HOLDER = fc.constantFrom("user ann", "user bob", "group staff", "group admins", "group admins");
const WISH = fc.record({
  at: fc.constantFrom("a/", "a/b/", "a/b/", "a/b/c/", ""),
  name: fc.constantFrom("ann", "bob", "staff", "staff"),
  role: fc.constantFrom("viewer", "editor"),
});
const MEMBERS: Record<string, readonly string[]> = {
  ann: ["ann"],
  bob: ["bob"],
  staff: ["ann", "bob"],
  admins: ["bob", "carl"],
};

/** `token` stands for a further token of the application `web`. No `hours` ask for a share without an end. */
interface Gift {
  readonly giver: string;
  readonly to: string;
  readonly role: "viewer" | "editor";
  readonly hours: number;
}

const GIFT: fc.Arbitrary<Gift> = fc.record({
  giver: fc.constantFrom("root", "max", "lea"),
  to: fc.constantFrom("ann", "ann", "ann", "token", "application:web"),
  role: fc.constantFrom("viewer", "editor"),
  hours: fc.constantFrom(0, 0, 1, 3, 5),
});
/** Max is on call for two hours, and Lea has a policy for four. */
const TIMED_ACCESS = { max: "identity/group/name/on-call", lea: "sys/policies/acl/incident" };

/** Returns what Ann and the first token of `web` may do in each of the next hours, such as `ann read 2`. */
async function futureOf(gifts: readonly Gift[], withdrawn: readonly string[]): Promise<readonly string[]> {
  const rights: string[] = [];
  await inOffice("", async (office) => {
    await office.policy("admin", rule("*", ALL));
    await office.write(TIMED_ACCESS.lea, { policy: rule("*", ALL), ttl: "4h" });
    for (const name of ["ann", "max", "lea"]) await office.person(name, name === "lea" ? "incident" : "default");
    await office.group("on-call", ["admin"]);
    await office.write(`identity/membership/${office.ids.get("on-call")}/${office.ids.get("max")}`, { ttl: "2h" });
    const web = { folder: folder("secret/a"), name: "web", role: "viewer", method: "token", environment: {} } as const;
    const { token = "" } = (await shareWithApplication(office.api, web)).credential;
    for (const { giver, to, role, hours } of gifts) {
      const [api, wish] = [
        giver === "root" ? office.api : office.as(giver),
        { ...web, role, ttlSeconds: 3600 * hours },
      ];
      await refusalOf(to === "token" ? shareWithApplication(api, wish) : share(api, { ...wish, name: to }));
    }
    for (const [giver, path] of Object.entries(TIMED_ACCESS))
      if (withdrawn.includes(giver)) await office.api.send({ operation: "delete", path });
    rights.push(...(await hourlyRights(office, { ann: "ann", "application:web": token })));
  });
  expect(rights).toContain("application:web read 5");
  return rights;
}

async function hourlyRights(office: Office, clients: Readonly<Record<string, string>>): Promise<readonly string[]> {
  const rights: string[] = [];
  for (let hour = 0; hour < 6; hour++) {
    office.cluster.time.jumpWall(hour === 0 ? 1_800_000 : 3_600_000);
    for (const [name, who] of Object.entries(clients))
      for (const operation of ["read", "delete"] as const)
        if ((await office.tries(who, operation, "secret/data/a/x")) === "allowed")
          rights.push(`${name} ${operation} ${hour}`);
  }
  return rights;
}

async function inOffice(namespace: string, test: (office: Office) => Promise<void>): Promise<void> {
  const office = await Office.start(namespace);
  try {
    await test(office);
  } finally {
    await office.cluster.close();
  }
}

async function refusalOf(work: Promise<unknown>): Promise<string | undefined> {
  return work.then(
    () => undefined,
    (error: unknown) =>
      error instanceof SharingError || (error as { status?: number }).status === 400
        ? String(error)
        : Promise.reject(error),
  );
}

/** Decides each request of each person, by a key such as `ann read a/x`. A listed name counts as a request too. */
async function standings(office: Office, mount: string): Promise<Map<string, Standing>> {
  const [values, names] = mount === "old/" ? [mount, mount] : [`${mount}data/`, `${mount}metadata/`];
  const result = new Map<string, Standing>();
  for (const who of PEOPLE) {
    const acl = await office.aclOf(who);
    const decide = (operation: AclOperation, path: string): Standing => {
      const { outcome, reason } = acl.check({ path, operation });
      if (outcome === "allowed") return "open";
      return reason.type === "approval" ? "gated" : reason.type === "explicit-deny" ? "denied" : "lacking";
    };
    for (const name of SECRETS) {
      result.set(`${who} describe ${name}`, decide("read", names + name));
      for (const operation of ["read", "update", "delete", "recover"] as const)
        result.set(`${who} ${operation} ${name}`, decide(operation, values + name));
    }
    for (const name of FOLDERS) {
      const standing = decide("list", names + name);
      result.set(`${who} list ${name}`, standing);
      const shown = standing === "open" ? ((await office.names(who, names + name)) as string[]) : [];
      const entries = [...SECRETS, ...FOLDERS].filter(
        (each) => each.startsWith(name) && /^[^/]+\/?$/.test(each.slice(name.length)),
      );
      for (const each of entries)
        result.set(`${who} see ${each}`, shown.includes(each.slice(name.length)) ? "open" : "lacking");
    }
  }
  return result;
}

describe("any share", () => {
  it("lifts no deny or gate, takes no right away, and gives only its folder to its recipient", async () => {
    const reached = new Set<string>();
    const policies = fc.array(fc.tuple(HOLDER, fc.array(RULE, { minLength: 1, maxLength: 2 })), { maxLength: 3 });
    const wishes = fc.uniqueArray(WISH, { minLength: 2, maxLength: 3, selector: ({ at, name }) => at + name });
    const property = fc.asyncProperty(
      fc.constantFrom("", "bank/"),
      fc.constantFrom("secret/", "secret/", "old/"),
      policies,
      wishes,
      (namespace, mount, held, asked) =>
        inOffice(namespace, async (office) => {
          for (const name of SECRETS)
            await office.write(`${mount}${mount === "old/" ? "" : "data/"}${name}`, { data: { a: "b" } });
          for (const [i, [, rules]] of held.entries()) {
            const texts = rules.map(({ section, rest, capabilities, isGated }) =>
              rule(mount + (mount === "old/" ? "" : section) + rest, capabilities, isGated ? GATE : ""),
            );
            await office.policy(`p${i}`, ...texts);
          }
          const of = (holder: string) => held.flatMap(([each], i) => (each === holder ? `p${i}` : []));
          for (const name of PEOPLE) await office.person(name, ...of(`user ${name}`));
          for (const name of ["staff", "admins"])
            await office.group(name, of(`group ${name}`), ...(MEMBERS[name] ?? []));
          const first = await standings(office, mount);
          let before = first;
          for (const { at, name, role } of asked) {
            await share(office.api, { folder: folder(mount + at), name, role });
            const after = await standings(office, mount);
            for (const [key, now] of after) {
              const [who = "", operation = "", path = ""] = key.split(" ");
              const [was, context] = [before.get(key), `${key} after ${at} for ${name} as ${role}`];
              const isTheirs = MEMBERS[name]?.includes(who) === true;
              const isOfRole =
                ["read", "describe", "list", "see"].includes(operation) ||
                (role === "editor" && operation !== "recover");
              if (isTheirs && isOfRole && path.startsWith(at) && operation !== "see") reached.add(now);
              if (was === now) continue;
              const couldOpen = /open|gated/.test(
                before.get(`${who} ${path.endsWith("/") ? "list" : "describe"} ${path}`) ?? "",
              );
              expect(was, context).toBe("lacking");
              // A list above the folder also shows what the person could open before, and the way to it.
              const isOnTheWay =
                (operation === "list" || operation === "see") &&
                (at.startsWith(path) || (operation === "see" && couldOpen));
              expect(isTheirs && ((path.startsWith(at) && isOfRole) || isOnTheWay), context).toBe(true);
            }
            if (held.length === 0) {
              for (const path of SECRETS.filter((each) => each.startsWith(at)))
                expect(after.get(`${MEMBERS[name]?.[0]} read ${path}`)).toBe("open");
            }
            before = after;
          }
          for (const { at, name } of asked) await unshare(office.api, { folder: folder(mount + at), name });
          expect([await office.objects(), await standings(office, mount)]).toEqual([[], first]);
        }),
    );
    await fc.assert(property, { numRuns: 25 * RUNS, endOnFailure: true });
    expect([...reached].sort()).toEqual(["denied", "gated", "open"]);
  });

  it("shortens no access that others have given, however its giver's own access ends", async () => {
    const property = fc.asyncProperty(
      fc.array(GIFT, { minLength: 1, maxLength: 3 }),
      GIFT,
      fc.subarray(Object.keys(TIMED_ACCESS)),
      async (earlier, last, withdrawn) => {
        const [before, after] = [await futureOf(earlier, withdrawn), await futureOf([...earlier, last], withdrawn)];
        // To make an editor a viewer is to take the right to write, on purpose.
        const isTaken = (right: string) =>
          last.role === "viewer" && last.hours === 0 && right.startsWith(`${last.to} delete`);
        expect(before.filter((right) => !after.includes(right) && !isTaken(right))).toEqual([]);
      },
    );
    const gives = (giver: string, role: Gift["role"], hours: number, to = "ann"): Gift => ({ giver, to, role, hours });
    const examples: [Gift[], Gift, string[]][] = [
      [[gives("root", "viewer", 0)], gives("max", "editor", 0), []],
      [[gives("root", "editor", 0)], gives("lea", "viewer", 0), ["lea"]],
      [[gives("max", "viewer", 0)], gives("lea", "viewer", 0), ["lea"]],
    ];
    await fc.assert(property, { numRuns: 3 + 8 * RUNS, examples, endOnFailure: true });
  });

  it("takes the name of a folder as text, or refuses it", async () => {
    const parts = [
      "*",
      "+",
      "{{",
      "}}",
      "{{identity.entity.name}}",
      '"',
      "'",
      "${",
      "}",
      "#",
      " ",
      "%2F",
      "\\",
      "\n",
      "/",
      ".",
      "ü",
      "A",
      "a",
      "data",
      "viewer:",
      '" {} path "*',
    ];
    const name = fc.array(fc.constantFrom(...parts), { minLength: 1, maxLength: 3 }).map((each) => each.join(""));
    const office = await Office.open();
    await office.person("ann");
    let shared = 0;
    const property = fc.asyncProperty(fc.constantFrom("secret/", "old/"), name, async (mount, text) => {
      const wish = { folder: folder(`${mount}${text}/`), name: "ann", role: "editor" } as const;
      if ((await refusalOf(share(office.api, wish))) !== undefined) {
        expect(await office.objects()).toEqual([]);
        return;
      }
      shared++;
      const values = mount === "old/" ? mount : "secret/data/";
      expect(await office.tries("ann", "update", `${values}${text}/x`)).toBe("allowed");
      const others = ["shop/db", "payroll", `${text}x/x`, `x${text}/x`, `${text.toUpperCase()}z/x`];
      for (const other of others) expect(await office.tries("ann", "read", values + other), other).toBe("denied");
      expect((await accessTo(office.api, wish.folder)).notes).toEqual([]);
      await unshare(office.api, wish);
    });
    const examples = ["*", "+", "{{", 'a"b', "c++", "${", "data"].map((text): [string, string] => ["old/", text]);
    await fc.assert(property as never, { numRuns: 50 * RUNS, examples, endOnFailure: true });
    expect(shared).toBeGreaterThan(10);
  });

  it("has its effect, however the requests of two administrators interleave", async () => {
    const changes = {
      "share with ann": (api: Api) => share(api, { folder: folder("secret/a"), name: "ann", role: "editor" }),
      "share with ann again": (api: Api) => share(api, { folder: folder("secret/a"), name: "ann", role: "editor" }),
      "share below with staff": (api: Api) =>
        share(api, { folder: folder("secret/a/b"), name: "staff", role: "viewer" }),
      protect: (api: Api) => requireApproval(api, { folder: folder("secret/a/b"), approvers: ["carl"] }),
      unprotect: (api: Api) => endApproval(api, { folder: folder("secret/a/d") }),
      unshare: (api: Api) => unshare(api, { folder: folder("secret/a"), name: "carl" }),
    };
    const pair = fc.shuffledSubarray(Object.keys(changes) as (keyof typeof changes)[], { minLength: 2, maxLength: 2 });
    const result = async (office: Office, run: () => Promise<unknown>) => {
      for (const name of PEOPLE) await office.person(name);
      await office.group("staff", [], "ann", "bob");
      for (const name of ["bob", "carl"]) await share(office.api, { folder: folder("secret/a"), name, role: "editor" });
      await requireApproval(office.api, { folder: folder("secret/a/d"), approvers: ["carl"] });
      await run();
      return standings(office, "secret/");
    };
    const property = fc.asyncProperty(fc.scheduler(), pair, (scheduler, names) =>
      inOffice("", (one) =>
        inOffice("", async (other) => {
          const racing: Api = {
            ...one.api,
            send: (call) => scheduler.schedule(Promise.resolve()).then(() => one.api.send(call)),
          };
          const together = await result(one, () =>
            scheduler.waitFor(Promise.all(names.map((name) => changes[name](racing)))),
          );
          const inTurn = await result(other, async () => {
            for (const name of names) await changes[name](other.api);
          });
          expect(together).toEqual(inTurn);
        }),
      ),
    );
    await fc.assert(property, { numRuns: 6 * RUNS, endOnFailure: true });
  });

  it("gives the same rights in a moved folder as before", async () => {
    const wishes = fc.array(
      WISH.filter(({ at }) => at.startsWith("a/b/")),
      { minLength: 1, maxLength: 3 },
    );
    const property = fc.asyncProperty(wishes, fc.constantFrom("a/b/", "a/b/c/"), (asked, gated) =>
      inOffice("", async (office) => {
        for (const name of PEOPLE) await office.person(name);
        await office.group("staff", [], "ann", "bob");
        for (const { at, name, role } of asked) await share(office.api, { folder: folder(`secret/${at}`), name, role });
        await requireApproval(office.api, { folder: folder(`secret/${gated}`), approvers: ["carl"] });
        const before = await standings(office, "secret/");
        await moveShares(office.api, { from: folder("secret/a/b"), to: folder("secret/z/b") });
        const after = await standings(office, "secret/");
        for (const request of PEOPLE.flatMap((who) => [`${who} read`, `${who} update`])) {
          expect([after.get(`${request} z/b/x`), after.get(`${request} a/b/x`)]).toEqual([
            before.get(`${request} a/b/x`),
            "lacking",
          ]);
        }
        await moveShares(office.api, { from: folder("secret/z/b"), to: folder("secret/a/b") });
        expect(await standings(office, "secret/")).toEqual(before);
      }),
    );
    await fc.assert(property, { numRuns: 4 * RUNS, endOnFailure: true });
  });
});
