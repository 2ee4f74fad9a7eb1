/**
 * Sends a marker in each text field of each route, once as the operator and once through a gate. It is a secret if the field
 * says so, or if the object's read hides it. No approver, error, warning, log or audit record may have a secret, and
 * approvers see every other marker. A public field that fails here declares `secret: false`, with its reason.
 */
import { format } from "node:util";
import { LOCALHOST_CERTIFICATE } from "@strongroom/api/testing";
import { DEFAULT_JSON_LIMITS, type FieldSchema, type Operation, parseJson, publicValue } from "@strongroom/logical";
import { asError, silentLogger, utf8 } from "@strongroom/runtime";
import { authOf, bodyOf, wrapOf } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { capturesOf, isWrite, MOUNT_PATHS, pathOf, type Route, RouteTable } from "./route-table.ts";
import { SAMPLE_BODIES, SAMPLE_SECRETS } from "./samples.ts";
import { textFields, valueWith } from "./text-fields.ts";

type Body = Readonly<Record<string, unknown>>;

/** A request in whose path or body `$` stands for the marker. */
interface Probe {
  readonly operation: Operation;
  readonly path: string;
  readonly body: Body;
  readonly label: string;
  readonly isSecret: boolean;
  /** The field is public although its read may hide it. */
  readonly isExempt?: boolean;
}

interface Change {
  readonly outdated: boolean;
  readonly entries: readonly { readonly name: string; readonly kind: string }[] | null;
}

const ALL = '["create", "read", "update", "patch", "delete", "list", "sudo"]';
/** A second approval is missing, so no write is applied. */
const POLICIES = {
  requester: `path "*" { capabilities = ${ALL}
    control_group = { factor "f" { identity { group_names = ["approvers"] approvals = 2 } } } }`,
  approver: `path "*" { capabilities = ${ALL} }`,
};
/** Where texts commonly have a secret. */
const INSIDE = [
  "https://user:$@127.0.0.1:1/",
  "ldap://user:$@127.0.0.1:1",
  "-----BEGIN PRIVATE KEY-----\n$\n-----END PRIVATE KEY-----\n",
];

const logged: string[] = [];
const walked = new Set<FieldSchema>();
let markers = 0;
let restoreNetwork: () => void;
beforeAll(() => {
  restoreNetwork = cutOffNetwork();
  for (const level of ["debug", "info", "warn", "error"] as const)
    vi.spyOn(silentLogger, level).mockImplementation((...line) => void logged.push(format("%o", line)));
});
afterAll(() => {
  vi.restoreAllMocks();
  restoreNetwork();
});

/** A marker is a name, and valid base64. */
function newMarker(): string {
  return `mark${String(markers++).padStart(8, "0")}mark`;
}

function marked<T>(value: T, marker: string): T {
  return JSON.parse(JSON.stringify(value).replaceAll("$", marker)) as T;
}

function isDeclaredSecret(schema: FieldSchema, value: unknown): boolean {
  const input = parseJson(utf8(JSON.stringify(marked(value, "m".repeat(16)))), DEFAULT_JSON_LIMITS).root;
  return !JSON.stringify(publicValue({ field: schema }, { name: "field", input })).includes("m".repeat(16));
}

function* probesOf(route: Route): Generator<Probe> {
  const { definition, sample } = route;
  const path = pathOf(route);
  const [first] = (Object.keys(definition.operations) as Operation[]).toSorted((a, b) => +isWrite(b) - +isWrite(a));
  const secret = (operation: Operation, label: string, body: Body) => ({
    operation,
    path,
    label,
    body: { ...sample, ...body },
    isSecret: true,
  });
  for (const { operation, name, schema } of textFields(route)) {
    // Without a read, a public field can only be hidden by mistake, and one route shows that.
    if (!schema.secret && definition.operations.read === undefined && walked.has(schema)) continue;
    walked.add(schema);
    const isPartly = typeof schema.secret === "function" || /^\w+:\/\//.test(String(sample[name]));
    for (const text of isPartly ? ["$", ...INSIDE] : ["$"]) {
      const value = valueWith(schema, text);
      const isSecret = isDeclaredSecret(schema, value);
      yield {
        ...secret(operation, `${name}=${text}`, { [name]: value }),
        isSecret,
        isExempt: schema.secret === false || (schema.lenient === true && !schema.readBack),
      };
    }
  }
  for (const body of SAMPLE_SECRETS[route.name] ?? []) yield secret("update", JSON.stringify(body), body);
  if (first === undefined) return;
  if (definition.takesArbitraryInput || route.name in SAMPLE_BODIES)
    yield secret(first, "an unknown field", { other: "$" });
  for (const name of capturesOf(route).filter((each) => definition.fields[each]?.secret))
    yield { ...secret(first, `the capture ${name}`, {}), path: pathOf(route, { [name]: "$" }) };
}

describe.each(MOUNT_PATHS)("below %s", (mount) => {
  let table: RouteTable;
  let approver: string;
  const write = (path: string, body: Body, token?: string) => table.call("update", path, body, token);
  const logIn = async (name: string) =>
    authOf(await write("auth/token/create/people", { entity_alias: name, policies: [name], no_default_policy: true }));
  /** Returns all that the client learns but the data, and the ID of the request if a gate holds it. */
  const attempt = async (...request: Parameters<RouteTable["call"]>) => {
    try {
      const result = await table.call(...request);
      if (result.kind === "stream") await result.body[Symbol.asyncIterator]().return?.();
      const accessor = result.kind === "data" && result.wrap ? wrapOf(result).accessor : undefined;
      return { isAccepted: true, accessor, said: String("warnings" in result ? result.warnings : "") };
    } catch (error) {
      return { isAccepted: false, accessor: undefined, said: asError(error).message };
    }
  };
  const shown = async (accessor: string) =>
    bodyOf(await write("sys/control-group/request", { accessor, holders: false }, approver)) as { change: Change };

  beforeAll(async () => {
    table = await RouteTable.open(mount);
    for (const [name, policy] of Object.entries(POLICIES)) await write(`sys/policies/acl/${name}`, { policy });
    await write("auth/token/roles/people", { allowed_entity_aliases: "*", allowed_policies: Object.keys(POLICIES) });
    const { token, entityId } = await logIn("approver");
    approver = token;
    await write("identity/group/name/approvers", { member_entity_ids: [entityId] });
  });
  afterAll(() => table.close());

  it("a write that repeats an object changes nothing, and time does not undo its approval", async () => {
    const { token } = await logIn("requester");
    const faults: string[] = [];
    for (const route of table.routes(mount).filter(({ definition }) => definition.operations.read)) {
      const hasSample = route.name in SAMPLE_BODIES;
      if (hasSample) await attempt("update", pathOf(route), route.sample);
      for (const operation of (["update", "delete"] as const).filter((each) => each in route.definition.operations)) {
        const { accessor } = await attempt(operation, pathOf(route), isWrite(operation) ? route.sample : {}, token);
        if (accessor === undefined) continue;
        await write("sys/control-group/authorize", { accessor }, approver);
        table.advanceTime(2);
        const { outdated, entries } = (await shown(accessor)).change;
        await write("sys/approvals/withdraw", { accessor }, token);
        if (outdated) faults.push(`${operation} ${route.name} is outdated`);
        const changes =
          hasSample && operation === "update" ? (entries ?? []).filter(({ kind }) => kind !== "written") : [];
        faults.push(...changes.map(({ name, kind }) => `${route.name}: ${name} is ${kind}`));
      }
    }
    expect(faults).toEqual([]);
  });

  if (mount === "database/")
    it("a connection_url is read by the stored driver, and a read has no private key", async () => {
      const path = "database/config/sample";
      const key = marked(INSIDE[2], newMarker());
      await write(path, { tls_certificate: LOCALHOST_CERTIFICATE + key, private_key: key, verify_connection: false });
      const read = JSON.stringify((await table.send("read", path)).data);
      expect([read.includes("BEGIN CERTIFICATE"), read.includes("PRIVATE")]).toEqual([true, false]);
      await write(path, { tls_certificate: "", private_key: "", verify_connection: false });
      const body = { connection_url: "host=db user=admin password = hunter2" };
      const { accessor = "" } = await attempt("update", path, body, (await logIn("requester")).token);
      expect(await shown(accessor)).toMatchObject({
        request_data: { connection_url: expect.stringMatching(/^host=db .*xxxxx$/) },
      });
    });

  it("only public markers reach approvers, errors, warnings, logs and the audit", async () => {
    const faults: string[] = [];
    const secrets = new Map<string, string>();
    for (const route of table.routes(mount)) {
      const probes = [...probesOf(route)];
      if (probes.length === 0) continue;
      // A route may revoke the token that calls it.
      const operator = authOf(await write("auth/token/create-orphan", {})).token;
      const { token } = await logIn("requester");
      for (const probe of probes) {
        const [marker, label] = [newMarker(), `${probe.operation} ${route.name} ${probe.label}`];
        const has = (value: unknown): boolean => (JSON.stringify(value) ?? "").toLowerCase().includes(marker);
        const { operation, path, body } = marked(probe, marker);
        const hasRead = isWrite(operation) && route.definition.operations.read !== undefined;
        const direct = probe.isSecret || hasRead ? await attempt(operation, path, body, operator) : undefined;
        const object = direct?.isAccepted && hasRead ? await table.send("read", path) : undefined;
        const isHidden = object?.status === 200 && !has(object.data) && probe.isExempt !== true;
        const { accessor, said } = await attempt(operation, path, body, token);
        const isSeen = accessor !== undefined && has(await shown(accessor));
        if (accessor !== undefined) await write("sys/approvals/withdraw", { accessor }, token);

        if (isSeen && probe.isSecret) faults.push(`${label}: an approver sees it`);
        else if (isSeen && isHidden) faults.push(`${label}: an approver sees what the read hides`);
        if (!isSeen && accessor !== undefined && !probe.isSecret) faults.push(`${label}: an approver does not see it`);
        if (probe.isSecret && has([direct?.said, said])) faults.push(`${label}: the answer says ${direct?.said}`);
        else if (probe.isSecret) secrets.set(marker, label);
      }
    }
    const records = [...logged.splice(0), ...table.node.auditDisk.lines()].join("\n").toLowerCase();
    const recorded = new Set(records.match(/mark\d{8}mark/g));
    faults.push(...[...secrets].flatMap(([marker, label]) => (recorded.has(marker) ? `${label}: it is recorded` : [])));
    expect(faults).toEqual([]);
  });
});

it("a field with the name of another route's secret says whether it is one", async () => {
  const table = new RouteTable();
  const fields = MOUNT_PATHS.flatMap((mount) => table.routes(mount)).flatMap((route) =>
    [...textFields(route)].map((field) => ({ ...field, route })),
  );
  await table.close();
  const names = new Set(fields.filter(({ schema }) => schema.secret === true).map(({ name }) => name));
  const silent = fields.filter(({ name, schema }) => names.has(name) && schema.secret === undefined);
  expect(silent.map(({ route, name }) => `${route.name} ${name}`)).toEqual([]);
});
