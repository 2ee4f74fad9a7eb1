/** A random week is lost, and an operator does the tasks of the restore from the top. */
import fc from "fast-check";
import { expect, it } from "vitest";
import { restored, works } from "./restored-site.ts";
import { Site } from "./site.ts";

const PEOPLE = ["hal", "ivy"];
const SECRETS = ["a/x", "a/y", "b/x", "b/y"];
const SETTINGS = [{ max_versions: 1 }, { max_versions: 9 }, { custom_metadata: { team: "shop" } }];
const GROUP = "identity/group/name/team";
const POLICY = "sys/policies/acl/team";

/** A request without a body deletes. */
interface Step {
  readonly path: string;
  readonly body?: Record<string, unknown>;
}
type Done = Step & { readonly ms: number };
type Task = Record<"kind" | "path" | "time" | "remedy", string>;
type People = Record<string, { id: string; token: string }>;

const write = (path: string, body = {}): Step => ({ path, body });
const transfers = (from: string, to: string, recursive: boolean): Step[] =>
  ["move", "copy"].map((how) => write(`secret/${how}/${from}`, { destination: `secret/${to}`, recursive }));

/** The steps of each object. A week changes only a few objects, so that its steps depend on each other. */
const OBJECTS: Step[][] = [
  ...SECRETS.map((name) => [
    write(`secret/data/${name}`),
    { path: `secret/data/${name}` },
    { path: `secret/metadata/${name}` },
  ]),
  [write("secret/data/a/x"), ...SETTINGS.map((body) => write("secret/metadata/a/x", body))],
  [...transfers("a", "b", true), ...transfers("b", "a", true)],
  [...transfers("a/x", "b/x", false), ...transfers("b/x", "a/x", false)],
  ...["a", "b"].flatMap((at) => ["hal", "group:team"].map((to) => [write(shareOf(at, to)), { path: shareOf(at, to) }])),
  [{ path: GROUP }, ...PEOPLE.map((name) => write(GROUP, { members: [name] }))],
  [{ path: POLICY }, write(POLICY, reading("a")), write("sys/policy/team", reading("b"))],
];
const weeks = fc
  .subarray(OBJECTS, { minLength: 2, maxLength: 5 })
  .chain((some) => fc.array(fc.constantFrom(...some.flat()), { maxLength: 16, size: "max" }));

function reading(folder: string) {
  return { policy: `path "secret/data/${folder}/*" { capabilities = ["read"] }` };
}

function shareOf(at: string, to: string): string {
  return `sys/shares/secret/${at}/viewer:${to}`;
}

function send(site: Site, people: People, { path, body, ms }: Done): Promise<boolean> {
  if (body === undefined) return works(site.data("delete", path));
  if (path.startsWith("secret/data/")) return works(site.write(path, { data: { value: `${path} ${ms}` } }));
  const ids = (body["members"] as string[] | undefined)?.map((name) => people[name]?.id);
  return works(site.write(path, ids ? { member_entity_ids: ids, policies: ["team"] } : body));
}

/** Each value that a client can read, as [client, secret, value]. The version 0 is the latest. */
async function readable(site: Site, people: People, versions = [0]): Promise<string[][]> {
  const found = [];
  for (const [who, { token }] of Object.entries({ ...people, root: { token: site.node.rootToken } }))
    for (const name of SECRETS)
      for (const version of versions) {
        const reply = await site
          .read<{ data?: { value: string } }>(`secret/data/${name}?version=${version}`, { token })
          .catch(() => undefined);
        if (reply?.data) found.push([who, name, reply.data.value]);
      }
  return found;
}

async function known(site: Site, people: People): Promise<string[]> {
  return (await readable(site, people, [0, 1, 2, 3])).map(([who, , value]) => `${who} ${value}`);
}

/** The requests that a task asks for. */
function stepsOf(task: Task, tasks: readonly Task[], week: readonly Done[]): Done[] {
  const { path, time, remedy } = task;
  const step = week.find(({ ms }) => ms === Date.parse(time));
  if (step === undefined || !path.endsWith(step.path)) return [];
  const deletion = { path: step.path, ms: step.ms };
  if (path.startsWith("first:")) return [step.path === GROUP ? { ...step, body: { members: [] } } : deletion];
  const ofPolicy = tasks.filter((one) => one.path.includes("sys/polic"));
  const first = ofPolicy.findIndex((one) => one.path.startsWith("first:"));
  if (ofPolicy.slice(first, -1).includes(task)) return [deletion];
  const values = tasks.filter(({ kind, path }) => kind === "write" && path.startsWith("secret/"));
  const before =
    remedy.includes("first repeat") && step.body
      ? values.flatMap((one) => week.findLast(({ path, ms }) => path === one.path && ms < step.ms) ?? [])
      : [];
  return [...before, ...(remedy.includes("repeat both") ? [deletion] : []), step];
}

async function regainsTheWeek(steps: readonly Step[]): Promise<void> {
  const old = await Site.open();
  const people = { hal: await old.person("hal"), ivy: await old.person("ivy") };
  await send(old, people, { path: GROUP, body: { members: ["ivy"] }, ms: 0 });
  for (const path of ["secret/data/a/x", "secret/data/a/y", shareOf("a", "group:team")])
    expect(await send(old, people, { path, body: {}, ms: 0 })).toBe(true);
  const week: Done[] = [];
  const allowed = await known(old, people);
  const { site, reconcile } = await restored(old, async () => {
    for (const step of steps) {
      old.time.jumpWall(1000);
      const done = { ...step, ms: old.time.wallMs() };
      if (await send(old, people, done)) week.push(done);
      allowed.push(...(await known(old, people)));
    }
  });
  const shown = await reconcile();
  const { tasks } = await site.read<{ tasks: Task[] }>("sys/storage/raft/hold");
  for (const task of tasks) {
    for (const step of stepsOf(task, tasks, week)) await send(site, people, step);
    expect(
      (await known(site, people)).filter((one) => !allowed.includes(one)),
      shown,
    ).toEqual([]);
  }
  expect(await readable(site, people), shown).toEqual(await readable(old, people));
}

const EXAMPLES: [Step[]][] = [
  [[write("secret/metadata/a/x", SETTINGS[0]), write("secret/data/a/x"), write(shareOf("a", "hal"))]],
  [[{ path: "secret/data/a/y" }, write(shareOf("a", "hal")), write("secret/data/a/y")]],
  [[write("secret/data/b/x"), { path: "secret/metadata/b/x" }]],
  [[write("secret/data/b/x"), write("sys/policy/team", reading("b")), { path: POLICY }]],
  [[write(shareOf("a", "hal")), { path: "secret/metadata/a/x" }, { path: shareOf("a", "hal") }]],
  [
    [
      { path: GROUP },
      write(GROUP, { members: [] }),
      write(shareOf("a", "group:team")),
      write(GROUP, { members: ["hal"] }),
    ],
  ],
];

it("restores the lost values and access, and exposes no value to a new reader", async () => {
  await fc.assert(fc.asyncProperty(weeks, regainsTheWeek), { numRuns: 25, examples: EXAMPLES });
}, 120_000);
