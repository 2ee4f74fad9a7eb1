/**
 * What the previous release accepted stays accepted: the sample writes of its own walks, from git's history, run against this
 * code. Frozen data has only those that store an object, because the others are functions.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { expect, it, onTestFinished } from "vitest";
import { hasCommit } from "../../long/upgrade/release.ts";
import { previousRelease } from "../releases/frozen-release.ts";
import { cutOffNetwork } from "./no-network.ts";
import { MOUNT_PATHS, pathOf, RouteTable } from "./route-table.ts";
import type { SAMPLE_CHANGES } from "./sample-changes.ts";
import type { SAMPLE_BODIES } from "./samples.ts";
import { prepared, writesOf } from "./writes.ts";

interface Samples {
  readonly SAMPLE_BODIES: typeof SAMPLE_BODIES;
  readonly SAMPLE_CHANGES?: typeof SAMPLE_CHANGES;
}

const CHANGELOG = readFileSync("CHANGELOG.md", "utf8");
const git = (...words: string[]): string => execFileSync("git", words, { encoding: "utf8" });

async function samplesOf(commit: string): Promise<Samples> {
  const folder = temporaryDirectory();
  const files = git("ls-tree", "-r", "--name-only", commit, "test").split("\n");
  const copies = files
    .filter((file) => /\/routes\/sample(?:s|-changes)\.ts$/.test(file))
    .map((file) => {
      const [copy, text] = [join(folder, basename(file)), git("show", `${commit}:${file}`)];
      writeFileSync(
        copy,
        text.replace(/(?<= from ")[^."][^"]*/g, (name) => import.meta.resolve(name)),
      );
      return copy;
    });
  return Object.assign({}, ...(await Promise.all(copies.map((copy) => import(copy)))));
}

/** Returns the error of each route that refuses a sample. */
async function refusalsBelow(mount: string, samples: Samples): Promise<readonly (readonly [string, string])[]> {
  const { SAMPLE_BODIES: bodies, SAMPLE_CHANGES: changes = {} } = samples;
  const table = await new RouteTable().start([mount], {});
  const routes = new Map(table.routes(mount).map((route) => [route.name, route]));
  const missing = Object.keys({ ...bodies, ...changes }).filter((name) => name.startsWith(mount) && !routes.has(name));
  const refusals = missing.map((name): [string, string] => [name, "no such route"]);
  const send = async (name: string, ...request: Parameters<RouteTable["send"]>): Promise<void> => {
    const { status, error } = await table.awaited(request[1], table.send(...request));
    if (status >= 300) refusals.push([name, `${status} ${error}`]);
  };
  for (const [name, body] of Object.entries(bodies)) {
    const route = routes.get(name);
    if (route !== undefined) await send(name, "update", pathOf(route), body);
  }
  for (const write of writesOf(table, mount, changes).filter(({ change }) => change !== undefined)) {
    const { route, operation, path, body, token } = await prepared(table, write);
    await send(route.name, operation, path, body, token);
  }
  await table.close();
  return refusals;
}

it.for([previousRelease()])(
  "the sample writes of $version succeed, unless a later entry of the changelog says: `ROUTE` refuses …, because …",
  async ({ version, commit }, { skip }) => {
    if (!(await hasCommit(commit))) skip();
    onTestFinished(cutOffNetwork());
    const samples = await samplesOf(commit);
    const later = CHANGELOG.slice(0, CHANGELOG.indexOf(`\n## ${version}`)).split("\n- ");
    const isExplained = (route: string): boolean =>
      later.some((entry) => entry.includes(`\`${route}\` refuses`) && entry.includes("because"));
    const refusals = [];
    for (const mount of MOUNT_PATHS) refusals.push(...(await refusalsBelow(mount, samples)));
    expect(refusals.filter(([route]) => !isExplained(route))).toEqual([]);
    const routes = Object.keys(samples.SAMPLE_BODIES);
    expect(routes.filter((route) => !MOUNT_PATHS.some((mount) => route.startsWith(mount)))).toEqual([]);
    expect(routes.length).toBeGreaterThan(50);
  },
);
