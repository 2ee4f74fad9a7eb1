/**
 * Work that grows with stored data pauses. Each write that adds rows is repeated until there are more of them than a request
 * may read at once, and that limit is lowered to keep this cheap. Then every route and every due job runs.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { firstRows } from "@strongroom/core/common";
import { DUE_JOBS } from "@strongroom/core/jobs";
import type { Operation } from "@strongroom/logical";
import { metricsText } from "@strongroom/runtime";
import { type KeyRange, mapKey, STEPS_OF_A_ROW } from "@strongroom/storage";
import { authOf } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { type Answer, capturesOf, MOUNT_PATHS, pathOf, type Route, RouteTable } from "./route-table.ts";
import { SAMPLE_BODIES, SAMPLE_CAPTURES } from "./samples.ts";

const ROWS_MAX = 50;
const COPIES = 55;
const DAY_MS = 86_400_000;

/** The work that has passed the limit, each with the place in the code. */
const overruns = new Set<string>();
let running = "the samples";
let restoreNetwork: () => void;
let table: RouteTable;
let routes: readonly Route[];
const storedKeys = new Set<string>();

function noteOverrun(): void {
  const trace = { stack: "" };
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 30;
  Error.captureStackTrace(trace);
  Error.stackTraceLimit = stackTraceLimit;
  const places = trace.stack.match(/(?<=packages\/)(?!storage|barrier|core\/src\/(?:budgets|pipeline))[^:]+:\d+/g);
  overruns.add(`${running}: ${places?.slice(0, 8).join(" < ")}`);
}

beforeAll(async () => {
  restoreNetwork = cutOffNetwork();
  table = new RouteTable({ pauses: { stepsMax: ROWS_MAX * STEPS_OF_A_ROW, onOverrun: noteOverrun } });
  const { store } = table.node;
  const commit = store.commit.bind(store);
  vi.spyOn(store, "commit").mockImplementation((draft, wait) => {
    for (const { kind, key } of draft.mutations) storedKeys[kind === "put" ? "add" : "delete"](mapKey(key));
    return commit(draft, wait);
  });
  await table.start(MOUNT_PATHS);
  routes = MOUNT_PATHS.flatMap((mount) => table.routes(mount));
});
afterAll(async () => {
  await finish(table.close());
  restoreNetwork();
});

/** Time passes slowly at first, and then fast for work that waits for its deadline. */
async function finish<T>(work: Promise<T>): Promise<T> {
  const pending = Symbol("pending");
  for (let turn = 0; (await Promise.race([work, nextTurn(pending)])) === pending; turn++) {
    table.time.advance(turn < 100 ? 1 : 100);
  }
  return work;
}

/** A route without a sample borrows that of the route above it. */
function bodyOf({ name, sample }: Route): Route["sample"] {
  return name in SAMPLE_BODIES ? sample : (SAMPLE_BODIES[name.slice(0, name.lastIndexOf("/"))] ?? sample);
}

async function send(route: Route, operation: Operation, path: string, token?: string): Promise<Answer> {
  running = `${operation} ${route.name}`;
  const fields = operation === "update" || operation === "patch" ? bodyOf(route) : {};
  const answer = await finish(table.send(operation, path, fields, token));
  if (table.node.barrier.sealed) await table.node.unseal();
  return answer;
}

/** A request may revoke its own token. */
async function newToken(): Promise<string> {
  return authOf(await table.call("update", "auth/token/create")).token;
}

/** Writes to the paths for as long as that adds rows. Returns true if it did so each time. */
async function grow(route: Route, pathAt: (copy: number) => string, token: string): Promise<boolean> {
  for (let copy = 0; copy < COPIES; copy++) {
    const before = storedKeys.size;
    await send(route, "update", pathAt(copy), token);
    if (storedKeys.size <= before) return false;
  }
  return true;
}

/** Sends each operation, with the captures of the samples. A list also gets the top folder. */
async function walk(operations: readonly Operation[], all: readonly Route[]): Promise<void> {
  for (const route of all) {
    for (const operation of operations.filter((each) => each in route.definition.operations)) {
      const top = pathOf(route, Object.fromEntries(capturesOf(route).map((name) => [name, ""])));
      const paths = operation === "list" && route.name.includes("*") ? [pathOf(route), top] : [pathOf(route)];
      const token = operation === "read" || operation === "list" ? undefined : await newToken();
      for (const path of paths) await send(route, operation, path, token);
    }
  }
}

async function whenEmpty(range: KeyRange): Promise<void> {
  while ((await firstRows(table.node.store.localSnapshot(), range, 1)).length > 0) await nextTurn();
}

function takeOverruns(): string[] {
  const found = [...overruns];
  overruns.clear();
  return found;
}

describe(`with ${COPIES} of everything, work reads at most ${ROWS_MAX} rows without a pause`, () => {
  it("in the writes that add them", async () => {
    const grown: string[] = [];
    for (const route of routes.filter(({ definition }) => "update" in definition.operations)) {
      const token = await newToken();
      const name = capturesOf(route).findLast((capture) => !(capture in SAMPLE_CAPTURES));
      const addsNames = name !== undefined && (await grow(route, (n) => pathOf(route, { [name]: `copy${n}` }), token));
      if ((await grow(route, () => pathOf(route), token)) || addsNames) grown.push(route.name);
    }
    expect(grown).toEqual(
      expect.arrayContaining([
        "sys/policies/acl/*name",
        "auth/token/create",
        "kv2/references/*path",
        "pki/issue/:role",
      ]),
    );
    expect(takeOverruns()).toEqual([]);
  });

  it("in each read and list", async () => {
    await walk(["read", "list"], routes);
    expect(takeOverruns()).toEqual([]);
  });

  it("in each write", async () => {
    await walk(["update", "patch"], routes);
    expect(takeOverruns()).toEqual([]);
  });

  it("in each job that is due now, or within a year", async () => {
    const { store, core, dependencies } = table.node;
    running = "a job";
    for (const days of [0, 365]) {
      table.time.jumpWall(days * DAY_MS);
      await finish(core.background.run("job-keeper"));
      // The pass goes on as long as jobs fail for the lack of a network.
      void core.background.run("scheduler");
      await finish(whenEmpty(DUE_JOBS.until(store.logTimeMs())));
    }
    await finish(core.background.close());
    const [, runs] = /^strongroom_job_runs (\d+)/m.exec(metricsText(await dependencies.allMetrics())) ?? [];
    expect(Number(runs)).toBeGreaterThan(COPIES);
    expect(takeOverruns()).toEqual([]);
  });

  it("in each deletion", async () => {
    await walk(["delete"], routes.toReversed());
    expect(takeOverruns()).toEqual([]);
  });

  it("and a handler that does not pause is noticed", async () => {
    const policies = table.node.services.policies;
    const textOf = policies.textOf.bind(policies);
    vi.spyOn(policies, "textOf").mockImplementationOnce((tx, name) => {
      for (let copy = 0; copy < COPIES; copy++) textOf(tx, `copy${copy}`);
      return textOf(tx, name);
    });
    await table.send("read", "sys/policies/acl/default");
    expect(takeOverruns()).toEqual([expect.stringContaining("policy-store.ts")]);
  });
});
