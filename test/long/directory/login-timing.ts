/** `npm run long -- login-timing`: fails if the time of a refused login reveals whether the user exists. */
import assert from "node:assert/strict";
import { startService } from "@strongroom/network/testing";
import { DevServer } from "../../services/dev-process.ts";
import { radiusConfig, radiusService } from "../../services/directory/freeradius.ts";
import { loginConfig, slapdService } from "../../services/directory/slapd.ts";

const TRIES = 1000;
const CLIENTS = 8;
const TOLERANCE = 0.05;

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;

async function measure(server: DevServer, type: string, config: object): Promise<void> {
  await server.ask("POST", `sys/auth/${type}`, {
    type,
    config: { user_lockout_config: { lockout_threshold: "1000000" } },
  });
  await server.ask("POST", `auth/${type}/config`, { ...config });
  const timeMs = async (name: string): Promise<number> => {
    const startMs = performance.now();
    await assert.rejects(
      server.ask("POST", `auth/${type}/login/${name}`, { password: "wrong" }, ""),
      /as user|access denied/,
    );
    return performance.now() - startMs;
  };
  const known: number[] = [];
  const unknown: number[] = [];
  const client = async (): Promise<void> => {
    for (let i = 0; i < TRIES / CLIENTS; i++) {
      known.push(await timeMs("ada"));
      unknown.push(await timeMs("eve"));
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  const ratio = median(unknown) / median(known);
  const medians = `wrong password ${median(known).toFixed(1)} ms, unknown name ${median(unknown).toFixed(1)} ms`;
  process.stdout.write(`${type}: ${medians}, ratio ${ratio.toFixed(3)} (medians of ${TRIES} tries each)\n`);
  if (Math.abs(ratio - 1) > TOLERANCE) process.exitCode = 1;
}

const slapd = await startService(...slapdService([]));
const radius = await startService(...radiusService([]));
const server = await DevServer.start(slapd.folder);
try {
  await measure(server, "ldap", loginConfig(slapd.port));
  await measure(server, "radius", radiusConfig(radius.port));
} finally {
  await server.close();
  await Promise.all([slapd.stop(), radius.stop()]);
}
