/** `npm run manual`: builds the manual's site, and checks its links and anchors. */
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { deadLinks } from "@strongroom/manual";
import { updateManual } from "./manual.ts";

const directory = await updateManual(resolve(import.meta.dirname, "../.."));
const dead = deadLinks(directory);
for (const link of dead) process.stderr.write(`Dead link in ${link}\n`);
process.stdout.write(`The manual is at ${pathToFileURL(join(directory, "index.html")).href}\n`);
process.exitCode = dead.length === 0 ? 0 : 1;
