/**
 * `npm run long -- key-services [SERVICE…]`: runs the checks for key services against real ones and emulators, which it
 * installs and starts on loopback, and prints a line for each.
 */
import { KEY_SERVICE_CONTRACT } from "@strongroom/seal/testing";
import { WITHOUT_METADATA_SERVERS } from "../../programs/metadata-servers.ts";
import { KEY_SERVICES } from "./services.ts";

async function main(names: readonly string[]): Promise<number> {
  const unknown = names.find((name) => !(name in KEY_SERVICES));
  if (unknown !== undefined) {
    process.stderr.write(`unknown service ${unknown}; there are ${Object.keys(KEY_SERVICES).join(", ")}\n`);
    return 2;
  }
  let isGood = true;
  for (const [key, start] of Object.entries(KEY_SERVICES)) {
    if (names.length > 0 && !names.includes(key)) continue;
    const failures: string[] = [];
    let name = key;
    try {
      const service = await start();
      ({ name } = service);
      for (const check of KEY_SERVICE_CONTRACT)
        await check.run(service).catch((error: unknown) => failures.push(`${check.name}: ${String(error)}`));
      await service.close();
    } catch (error) {
      failures.push(`it did not start: ${String(error)}`);
    }
    isGood &&= failures.length === 0;
    const passed = KEY_SERVICE_CONTRACT.length - failures.length;
    process.stdout.write(
      `${failures.length === 0 ? "ok  " : "FAIL"} ${name} (${passed} of ${KEY_SERVICE_CONTRACT.length})\n`,
    );
    for (const failure of failures) process.stdout.write(`       ${failure}\n`);
  }
  return isGood ? 0 : 1;
}

Object.assign(process.env, WITHOUT_METADATA_SERVERS);
process.exitCode = await main(process.argv.slice(2));
