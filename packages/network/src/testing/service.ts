/** A real service for a test file, stopped after the tests. */
import { afterAll, beforeAll } from "vitest";
import { type RunningService, SERVICE_START_MS, startService } from "./service-process.ts";

/** The password of the service's administrator. */
export const SERVICE_PASSWORD = "parts";

export class Service {
  /** On 127.0.0.1. 0 until the service has started. */
  port = 0;
  /** Has the files of the service, once it has started. */
  folder = "";

  /**
   * Runs `test/programs/SCRIPT.sh` from before the first test, which waits until `probe` resolves, to the end of the last.
   * Call it at the top of a test file or of a `describe`.
   */
  constructor(
    script: string,
    probe: (port: number) => Promise<unknown>,
    /** For the folder of the service, by name. */
    files: Readonly<Record<string, string>> = {},
  ) {
    let running: RunningService | undefined;
    beforeAll(async () => {
      running = await startService(script, probe, files);
      this.port = running.port;
      this.folder = running.folder;
    }, SERVICE_START_MS + 10_000);
    afterAll(() => running?.stop());
  }
}
