/**
 * Finds the routes that hand out a stored value, by trying them all. A marker lies in each kind of store, and each route
 * is sent its names in the captures and fields. The marker may turn up in a response, in a stream, or in another mount.
 */

import { setImmediate as nextTurn } from "node:timers/promises";
import { type CoreResult, LiveStream } from "@strongroom/core";
import type { FieldSchema, Operation } from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { wrapOf } from "@strongroom/system/testing";
import { capturesOf, isWrite, pathOf, type Route, RouteTable } from "../routes/route-table.ts";
import { SAMPLE_NAME } from "../routes/samples.ts";
import { markerOf, markersIn } from "./markers.ts";
import { type Answer, answerTo } from "./server/answer.ts";

const BAIT = { value: markerOf(1) };
/** The names that the marker has for one route or another. `WRAPPED` stands for a wrapping token. */
const WRAPPED = "wrapped";
const NAMES = ["bait", "kv/bait", "kv2/bait", "kv2/data/bait", WRAPPED];
/** The mounts that store values or serve other mounts. Any other engine could only be given a whole path. */
const NEAR_VALUES = new Set(["sys/", "kv/", "kv2/", "cubbyhole/"]);
const DESTINATION_FIELD = /destination|target|^to$/;
const MOUNTS = { kv: "kv", kv2: "kv-v2", elsewhere: "kv-v2" };
const TURNS_FOR_A_STREAM = 20;

interface Attempt {
  readonly operation: Operation;
  readonly path: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Returns the names of the routes of a mount that hand out the marker. Call `cutOffNetwork` first. */
export async function routesWithValues(mount: string): Promise<readonly string[]> {
  let probe = await Probe.open(mount);
  const found = new Set<string>();
  for (const route of probe.table.routes(mount)) {
    if (route.name === "kv2/move") await probe.deleteLinks();
    for (const attempt of attemptsAt(route)) {
      const { hasValue, isIntact } = await probe.try(attempt);
      if (hasValue) found.add(route.name);
      if (isIntact) continue;
      await probe.table.close();
      probe = await Probe.open(mount);
    }
  }
  await probe.table.close();
  return [...found];
}

/** Each name goes into the captures, with and without the text fields, and with and without all options. */
function attemptsAt(route: Route): Iterable<Attempt> {
  const captures = capturesOf(route);
  const fields = Object.entries(route.definition.fields).filter(([field]) => !captures.includes(field));
  const filled = (valueFor: (field: string, schema: FieldSchema) => unknown) =>
    Object.fromEntries(fields.map(([field, schema]) => [field, valueFor(field, schema)]).filter(([, value]) => value));
  const options = filled((_field, { type }) => type === "bool");
  const destinations = filled((field) => DESTINATION_FIELD.test(field) && "elsewhere/arrived");
  const attempts = new Map<string, Attempt>();
  for (const operation of Object.keys(route.definition.operations) as Operation[]) {
    if (operation === "delete" || operation === "create") continue;
    for (const name of NEAR_VALUES.has(route.mount) ? NAMES : ["kv2/data/bait"]) {
      const path = pathOf(route, Object.fromEntries(captures.map((capture) => [capture, name])));
      const texts = filled((_field, { type }) => (type === "string" ? name : type.endsWith("string-slice") && [name]));
      for (const more of [{}, options, texts, { ...texts, ...options }]) {
        const attempt = {
          operation,
          path,
          fields: { ...(isWrite(operation) && route.sample), ...more, ...destinations },
        };
        attempts.set(JSON.stringify(attempt), attempt);
      }
    }
  }
  return attempts.values();
}

class Probe {
  readonly table: RouteTable;
  #wrappingToken = "";
  #commitsWhenPlanted = 0;

  private constructor(table: RouteTable) {
    this.table = table;
  }

  static async open(mount: string): Promise<Probe> {
    const probe = new Probe(await RouteTable.open(mount));
    // Some requests wait for the leader's background work.
    probe.table.node.core.background.start();
    for (const [path, type] of Object.entries(MOUNTS)) await probe.#send("update", `sys/mounts/${path}`, { type });
    if (!(await probe.#plant())) throw new Error(`the marker cannot be stored beside ${mount}`);
    return probe;
  }

  /** `isIntact` is false if the request has made the node useless, as a seal does. */
  async try({ operation, path, fields }: Attempt): Promise<{ hasValue: boolean; isIntact: boolean }> {
    const given = JSON.parse(JSON.stringify(fields).replaceAll(`"${WRAPPED}"`, `"${this.#wrappingToken}"`));
    const { result, markers } = await this.#send(operation, path, given);
    if (result?.kind === "stream") return { hasValue: await this.#hasStreamed(result), isIntact: true };
    const { store, barrier } = this.table.node;
    const isUnchanged = store.commits === this.#commitsWhenPlanted && !barrier.sealed;
    if (result === undefined || !isWrite(operation) || isUnchanged)
      return { hasValue: markers.length > 0, isIntact: true };
    return { hasValue: (await this.#hasArrived()) || markers.length > 0, isIntact: await this.#plant() };
  }

  /** A link cannot go to another engine, so it prevents the move of all secrets. */
  async deleteLinks(): Promise<void> {
    for (const name of [SAMPLE_NAME, "bait"]) await this.#send("delete", `kv2/links/${name}`);
  }

  /** Stores the marker again, since a write may have replaced, moved or unwrapped it. Returns false if that fails. */
  async #plant(): Promise<boolean> {
    await this.#send("update", "kv/bait", BAIT);
    await this.#send("update", "cubbyhole/bait", BAIT);
    const written = await this.#send("update", "kv2/data/bait", { data: BAIT });
    const { result } = await answerTo(this.table.node.call("read", "kv/bait", { wrapTtlSeconds: 60 }));
    if (written.result === undefined || result?.kind !== "data") return false;
    this.#wrappingToken = wrapOf(result).token;
    this.#commitsWhenPlanted = this.table.node.store.commits;
    return true;
  }

  async #hasArrived(): Promise<boolean> {
    let hasArrived = false;
    for (const key of ["arrived", "arrived/bait"]) {
      if ((await this.#send("read", `elsewhere/data/${key}`)).markers.length === 0) continue;
      hasArrived = true;
      for (const each of [key, "arrived/sample"]) await this.#send("delete", `elsewhere/metadata/${each}`);
    }
    return hasArrived;
  }

  async #hasStreamed(result: Extract<CoreResult, { kind: "stream" }>): Promise<boolean> {
    let text = "";
    const read = async (): Promise<void> => {
      for await (const chunk of result.body) text += fromUtf8(chunk);
    };
    // A stream that is ended throws.
    read().catch(() => {});
    await this.#plant();
    for (let turn = 0; turn < TURNS_FOR_A_STREAM; turn++) await nextTurn();
    LiveStream.of(result)?.end();
    return markersIn(text).length > 0;
  }

  #send(operation: Operation, path: string, fields: Attempt["fields"] = {}): Promise<Answer> {
    return answerTo(this.table.call(operation, path, fields));
  }
}
