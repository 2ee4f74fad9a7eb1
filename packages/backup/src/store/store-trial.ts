/** Tries a store with each kind of call that a schedule makes, and leaves nothing in it. */
import { equalBytes, untilAborted, utf8 } from "@strongroom/runtime";
import { type BackupStore, BackupStoreError } from "./backup-store.ts";

/** The order of the writes. A store that lists at random passes once in 120 trials. */
const NUMBERS = [4, 1, 6, 3, 2, 5];
const CONTENT = utf8("Strongroom has written this file to try the store. You can delete it.\n");

/** `id` keeps concurrent trials apart. Throws `BackupStoreError` with the first fault, and the errors of a folder's guard. */
export async function tryStore(store: BackupStore, id: string, signal: AbortSignal): Promise<void> {
  const silence = (): Error => new BackupStoreError(`${store.url("")} does not answer in time`);
  await untilAborted(run(store, `strongroom-trial-${id}-`, signal), signal, silence);
}

async function run(store: BackupStore, prefix: string, signal: AbortSignal): Promise<void> {
  const written: string[] = [];
  try {
    for (const name of NUMBERS.map((number) => prefix + number)) {
      await store.write(name, content(), signal);
      written.push(name);
    }
    const [first = "", ...later] = written.toSorted();
    if ((await namesAfter(store, { prefix, after: first }, signal)).join() !== later.join()) {
      throw new BackupStoreError(`${store.url("")} does not list all new files in the order of their names`);
    }
    if (!equalBytes(Buffer.concat(await Array.fromAsync(store.read(first, signal))), CONTENT)) {
      throw new BackupStoreError(`${store.url("")} returns other bytes than were written`);
    }
  } catch (error) {
    for (const name of written) await store.remove(name, signal).catch(() => {});
    throw error;
  }
  for (const name of written) await store.remove(name, signal);
}

async function namesAfter(
  store: BackupStore,
  { prefix, after }: { readonly prefix: string; readonly after: string },
  signal: AbortSignal,
): Promise<string[]> {
  const names: string[] = [];
  for await (const name of store.namesAfter(after, signal)) {
    if (!name.startsWith(prefix)) break;
    names.push(name);
  }
  return names;
}

async function* content(): AsyncGenerator<Uint8Array> {
  yield CONTENT;
}
