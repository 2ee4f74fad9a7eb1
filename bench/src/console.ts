/** `npm run bench -- console`: the time from a click or a key to the shown result, with many secrets and people. */
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LocalCluster, ServerApi } from "@strongroom/cli";
import type { Page } from "playwright-core";
import { builtPackage } from "./built-package.ts";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";

const ASKED_MS = 300;
const SEARCH = "[role=option]";
const LIST = "main a";

export async function consoleBench(args: readonly string[]): Promise<void> {
  const { secrets, people, rounds, json, ...values } = benchOptions(args, {
    secrets: [10_000, "all in one folder"],
    people: [10_000, "each with one login"],
    rounds: [7, "each after a reload, so with no names in memory"],
    "base-port": [18_940, "first of the server's ports"],
    json: ["bench/results/console.json", "where the figures are written"],
  });
  const launcher = builtPackage();
  // The other benchmarks must not pay for loading the browser's driver.
  const { launchChromium } = await import("./chromium.ts");
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const basePort = values["base-port"];
  const cluster = await LocalCluster.create({ launcher, directory, temporary: true, nodes: 1, basePort, ui: true });
  const browser = await launchChromium();
  try {
    await cluster.up();
    await fill(cluster, { secrets, people });
    const page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: { width: 1360, height: 860 } });
    const start = `${cluster.nodes[0]?.apiAddress}/ui/`;
    await page.goto(start);
    await page.getByLabel("Token", { exact: true }).fill(cluster.rootToken);
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "Your folders" }).waitFor();

    const times = new Map<string, number[]>();
    for (let round = 0; round < rounds; round++) {
      for (const [name, action] of Object.entries(
        actions(page, nameOf("key", secrets - 1), nameOf("person", people - 1)),
      )) {
        if (action.isFirst) await page.goto(start, { waitUntil: "networkidle" });
        times.set(name, [...(times.get(name) ?? []), await timeMs(page, action)]);
      }
    }
    const figures = [...times].map(([name, timesMs]) => ({ name, medianMs: median(timesMs), timesMs }));
    for (const { name, medianMs, timesMs } of figures) {
      const verdict = medianMs < ASKED_MS ? "" : `   over ${ASKED_MS} ms`;
      process.stdout.write(
        `${name.padEnd(36)}median ${medianMs} ms, first ${timesMs[0]} ms, at most ${Math.max(...timesMs)} ms${verdict}\n`,
      );
    }
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(
      json,
      `${JSON.stringify({ machine, browser: browser.version(), secrets, people, figures }, undefined, 2)}\n`,
    );
  } finally {
    await browser.close();
    await cluster.close();
  }
}

interface Action {
  /** Begins on a start page that was just loaded. The others continue where the last action has ended. */
  readonly isFirst?: true;
  readonly run: () => Promise<unknown>;
  /** The result is shown when an element with this selector has this text. */
  readonly result: readonly [selector: string, text: string];
}

function actions(page: Page, lastSecret: string, lastPerson: string): Readonly<Record<string, Action>> {
  const follow = (name: string) => () => page.getByRole("link", { name }).first().click();
  const filter = (text: string) => () => page.locator("main input").first().fill(text);
  const find = (text: string) => () => page.getByRole("combobox").fill(text);
  const openAndFind = (text: string) => () => page.keyboard.press("Control+k").then(find(text));
  return {
    "open the folder": { isFirst: true, run: follow("secret/"), result: [LIST, nameOf("key", 0)] },
    "filter the folder": { run: filter(lastSecret), result: [LIST, lastSecret] },
    "open the list of people": { isFirst: true, run: follow("People"), result: [LIST, nameOf("person", 0)] },
    "filter the people": { run: filter(lastPerson), result: [LIST, lastPerson] },
    "open the search and find a secret": { isFirst: true, run: openAndFind(lastSecret), result: [SEARCH, lastSecret] },
    "open the search and find a person": { isFirst: true, run: openAndFind(lastPerson), result: [SEARCH, lastPerson] },
    "search for another name": { run: find(nameOf("person", 0)), result: [SEARCH, nameOf("person", 0)] },
  };
}

/** Measures in the page, from the action's first event to the end of the frame that shows its result. */
async function timeMs(page: Page, { run, result: [selector, text] }: Action): Promise<number> {
  await page.evaluate(`void (window.measured = new Promise((resolve) => {
    let startMs;
    for (const type of ["pointerdown", "keydown", "input"]) {
      addEventListener(type, (event) => (startMs ??= event.timeStamp), { capture: true, once: true });
    }
    const isShown = () =>
      [...document.querySelectorAll(${JSON.stringify(selector)})].some((each) => each.textContent.includes(${JSON.stringify(text)}));
    const look = () => {
      if (startMs !== undefined && isShown()) setTimeout(() => resolve(performance.now() - startMs));
      else if (performance.now() - startMs > 60000) resolve(null);
      else requestAnimationFrame(look);
    };
    look();
  }))`);
  await run();
  const measured = await page.evaluate<number | null>("measured");
  if (measured === null) throw new Error(`the page did not show ${text} within a minute`);
  return Math.round(measured);
}

async function fill(cluster: LocalCluster, { secrets, people }: { secrets: number; people: number }): Promise<void> {
  const api = new ServerApi({ ...cluster.connection(0), keepAlive: true });
  const send = async (method: "GET" | "POST", path: string, body?: object) => {
    const answer = await api.send({ method, path, ...(body && { body: JSON.stringify(body) }) });
    if (answer.status >= 300) throw new Error(`${path}: ${answer.status} ${answer.text}`);
    return answer.json?.data ?? {};
  };
  await send("POST", "sys/auth/userpass", { type: "userpass" });
  const { accessor } = await send("GET", "sys/auth/userpass");
  await inParallel(secrets, (i) => send("POST", `secret/data/${nameOf("key", i)}`, { data: { value: String(i) } }));
  await inParallel(people, async (i) => {
    const { id } = await send("POST", "identity/entity", { name: nameOf("person", i) });
    await send("POST", "identity/entity-alias", {
      name: nameOf("login", i),
      canonical_id: id,
      mount_accessor: accessor,
    });
  });
}

function nameOf(kind: string, index: number): string {
  return `${kind}-${String(index).padStart(6, "0")}`;
}
