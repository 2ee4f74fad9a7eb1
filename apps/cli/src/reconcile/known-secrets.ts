/** Names the secrets that offboarded clients know. The restored cluster cannot find them, because it lacks the old audit trail. */
import type { Task } from "./recorded-request.ts";
import type { Revocation } from "./revocations.ts";

/**
 * Returns a task for each secret that an offboarding has reported. Its record has only the HMACs of their paths, so `byHmac`
 * compares them with the paths that the records show as read.
 */
export async function knownSecretTasks(
  { place, path, time, known = [] }: Revocation,
  readPaths: ReadonlySet<string>,
  byHmac: (names: readonly string[]) => Promise<ReadonlyMap<string, string>>,
): Promise<readonly Task[]> {
  if (known.length === 0) return [];
  const names = await byHmac([...readPaths].flatMap((one) => (one.startsWith(place) ? one.slice(place.length) : [])));
  const found = known.flatMap((hmac) => names.get(hmac) ?? []);
  const task = (at: string, remedy: string): Task => ({ kind: "password", path: at, time, remedy });
  const tasks = found.map((name) => task(place + name, "An offboarded client may know its value: replace it"));
  if (found.length === known.length) return tasks;
  const remedy = `The records do not name ${known.length - found.length} of the secrets that the client knew: add earlier ones, or replace those in the report of the offboarding`;
  return [...tasks, task(path, remedy)];
}
