/**
 * Preloaded only into servers of benchmarks that need many rows: the leading worker does what the file `FILL_FILE`
 * requests as soon as it appears. Creating a million leases by requests would take longer than the measurement.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { Core, type CoreDependencies } from "@strongroom/core";
import { type CopyOptions, fillCopies, fillLeases, fillLog } from "@strongroom/system/testing";

export interface FillRequest {
  readonly leases?: { readonly mountUuid: string; readonly count: number };
  /** Copies of the first version of a KV secret, named `filled/THOUSAND/NUMBER`. */
  readonly secrets?: CopyOptions;
  /** Bytes to write to the log. */
  readonly logBytes?: number;
}

const file = process.env["FILL_FILE"] ?? "";
const LOOK_MS = 200;

if (file !== "") {
  const open = Core.open.bind(Core);
  Core.open = (dependencies, endpoints) => {
    watch(dependencies);
    return open(dependencies, endpoints);
  };
}

function watch(dependencies: CoreDependencies): void {
  const { store, barrier } = dependencies;
  setInterval(() => {
    if (!existsSync(file) || !store.isLeaderNode() || barrier.sealed) return;
    const request = JSON.parse(readFileSync(file, "utf8")) as FillRequest;
    try {
      // Only one of several workers that see the file can take it.
      renameSync(file, `${file}.taken`);
    } catch {
      return;
    }
    serve(dependencies, request).then(
      () => writeFileSync(`${file}.done`, "ok"),
      (error: unknown) => writeFileSync(`${file}.done`, String(error)),
    );
  }, LOOK_MS);
}

async function serve(dependencies: CoreDependencies, { leases, secrets, logBytes }: FillRequest): Promise<void> {
  const onProgress = (made: number): void => {
    if (made % 10_000 === 0) writeFileSync(`${file}.progress`, String(made));
  };
  if (leases !== undefined) await fillLeases(dependencies, { ...leases, onProgress });
  if (secrets !== undefined) await fillSecrets(dependencies, secrets);
  if (logBytes !== undefined) await fillLog(dependencies.store, logBytes);
}

async function fillSecrets(dependencies: CoreDependencies, options: CopyOptions): Promise<void> {
  const fillRows = (pathOf: (name: string) => string): Promise<void> =>
    fillCopies(dependencies, { ...options, source: pathOf(options.source) }, (number) =>
      pathOf(`filled/${Math.floor(number / 1000)}/${number}`),
    );
  await Promise.all([fillRows((name) => `metadata/${name}`), fillRows((name) => `versions/${name}/1`)]);
}
