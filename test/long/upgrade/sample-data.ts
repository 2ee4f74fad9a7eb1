/** One object of each kind in every engine and auth method: the samples of the route walks, as far as the release takes them. */
import { ok } from "node:assert";
import { MOUNTS } from "../../quick/routes/route-table.ts";
import { SAMPLE_BODIES, SAMPLE_CAPTURES, SAMPLE_NAME } from "../../quick/routes/samples.ts";
import type { Writer } from "./writer.ts";

const NAMESPACE = "samples";
/** The oldest release with namespaces has more kinds of objects than this. */
const OBJECTS_MIN = 40;

export async function storeSampleData(writer: Writer): Promise<void> {
  await writer.call(`sys/namespaces/${NAMESPACE}`, {});
  for (const { type, category, name, options } of MOUNTS) {
    await writer.send(`${NAMESPACE}/sys/${category === "auth" ? "auth" : "mounts"}/${name}`, { type, options });
  }
  const accepted = [];
  for (const [route, body] of Object.entries(SAMPLE_BODIES)) {
    const path = `${NAMESPACE}/${route.replace(/[:*](\w+)/g, (_, name: string) => SAMPLE_CAPTURES[name] ?? SAMPLE_NAME)}`;
    if ((await writer.send(path, body)).status < 300) accepted.push({ path, body });
  }
  let objects = 0;
  for (const write of accepted) {
    if ((await writer.send(write.path)).status !== 200) continue;
    objects++;
    writer.keep(write.path);
    writer.keepAccepting(write.path, write.body);
  }
  ok(objects >= OBJECTS_MIN, `the release has stored only ${objects} samples`);
}
