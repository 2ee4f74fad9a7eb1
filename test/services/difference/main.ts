/** `npm run long -- difference`: sends the same random steps to Vault and to Strongroom, and lists their differences. */
import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { asError } from "@strongroom/runtime";
import { VAULTS } from "../../support/peers.ts";
import { describeFinding } from "./finding.ts";
import { Comparison, STEPS_OF_A_SEED } from "./run.ts";
import { startServers } from "./servers.ts";

const USAGE = `usage: npm run long -- difference [--steps N] [--seed S] [--vault VERSION]
  --steps N        The number of steps (default 100000). Each seed has ${STEPS_OF_A_SEED}.
  --seed S         The first seed (default: a random one). Each further one is the next number.
  --vault VERSION  ${VAULTS.map((peer) => peer.replace("Vault ", "")).join(" or ")} (default: the first).`;

/** Throws an error for the user. */
function planOf(args: string[]) {
  const text = { type: "string" } as const;
  const { values } = parseArgs({ args, options: { steps: text, seed: text, vault: text } });
  const { steps = "100000", seed = String(randomInt(1_000_000_000)), vault } = values;
  if (!/^[1-9]\d{0,8}$/.test(steps)) throw new Error("--steps takes a whole number above 0");
  if (!/^\d{1,9}$/.test(seed)) throw new Error("--seed takes a whole number of at most nine digits");
  const peer = VAULTS.find((one) => vault === undefined || one === `Vault ${vault}`);
  if (peer === undefined) throw new Error(`the tests do not have Vault ${vault}`);
  return { steps: Number(steps), firstSeed: Number(seed), peer };
}

async function main({ steps, firstSeed, peer }: ReturnType<typeof planOf>): Promise<number> {
  print(`first seed: ${firstSeed}`);
  const servers = await startServers(peer);
  try {
    const comparison = await Comparison.open(servers);
    const { taken, declared, undeclared } = comparison;
    for (let seed = firstSeed, left = steps; left > 0; seed++, left -= STEPS_OF_A_SEED) {
      const before = undeclared.length;
      await comparison.run(seed, Math.min(left, STEPS_OF_A_SEED));
      for (const finding of undeclared.slice(before)) print(describeFinding(finding));
    }
    comparison.close();
    for (const [kind, { admitted, all }] of taken) print(`${kind}: ${all} steps, of which both admitted ${admitted}`);
    for (const [{ name, effect }, count] of declared) print(`declared (${effect}): ${name}: ${count}`);
    print(`difference: ${steps} steps beside ${peer}, ${undeclared.length} undeclared differences`);
    return undeclared.length === 0 ? 0 : 1;
  } finally {
    await servers.close();
  }
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

let plan: ReturnType<typeof planOf> | undefined;
try {
  plan = planOf(process.argv.slice(2));
} catch (error) {
  print(`${asError(error).message}\n${USAGE}`);
}
const code = plan === undefined ? 2 : await main(plan);
// The node in memory leaves a timer running.
process.stdout.write("", () => process.exit(code));
