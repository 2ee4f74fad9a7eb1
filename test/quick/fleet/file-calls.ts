/** Lets virtual time stand still while a client reads a file. */
import { createHook } from "node:async_hooks";

const running = new Set<number>();
let onEnd = (): void => {};

/** Node's list of active resources omits these operations. Following promises too would slow everything down. */
export function followFileCalls(): Disposable {
  const hook = createHook({
    trackPromises: false,
    init: (id, type) => void (/^(?:FSREQ|FILEHANDLECLOSE)/.test(type) && running.add(id)),
    after: (id) => void (running.delete(id) && onEnd()),
  }).enable();
  return {
    [Symbol.dispose]() {
      hook.disable();
      running.clear();
    },
  };
}

/** Resolves when no file operation is running: to true, if it had to wait. */
export async function awaitFileCalls(): Promise<boolean> {
  const waits = running.size > 0;
  while (running.size > 0) {
    await new Promise<void>((resolve) => {
      onEnd = resolve;
    });
  }
  return waits;
}
