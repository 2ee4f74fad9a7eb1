/** The process that `measure` starts: runs the workload in the given directory, and prints the samples as JSON. */
import { Meter } from "./meter.ts";

const meter = new Meter();
const { runWorkload } = await import("./workload.ts");
const samples = await runWorkload(meter, String(process.argv[2]), process.argv[3] === "true");
process.stdout.write(JSON.stringify(samples), () => process.exit());
