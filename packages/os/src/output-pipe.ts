/**
 * A pipe for the output of programs, which outlasts each of them. Node would give a program a socket, for which a script
 * cannot open /dev/stdout or /dev/stderr.
 */
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { closeSync, constants, openSync, readSync } from "node:fs";
import { createServer, Socket } from "node:net";
import { join } from "node:path";
import { sleep } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { guardedDirectory } from "./guarded-directory.ts";
import { SYSTEM } from "./name.ts";

export interface OutputPipe {
  /** The descriptor that programs write to. */
  readonly input: number;
  /** Resolves when nothing more is read, with the error if reading has failed. */
  readonly closed: Promise<Error | undefined>;
  resume(): void;
  /** Closes `input`. The pipe closes when all programs have closed theirs. */
  end(): void;
  /** Reads what the pipe holds without waiting for the consumer, and closes it. */
  abandon(): void;
  /** Closes the pipe at once. The next write of a program fails. */
  destroy(): void;
}

/** Returns false if reading must wait for `resume`. The bytes are valid only during the call. */
type Consumer = (bytes: Buffer) => boolean;

const CHUNK_BYTES = 64 * 1024;
/** Linux lets a program enlarge a pipe to this size. */
const PIPE_BYTES_MAX = 1024 * 1024;
/** A pipe of Windows that has given nothing for this time is empty. */
const EMPTY_MS = 50;

/** Throws errors of the system. */
export function openOutputPipe(environment: NodeJS.ProcessEnv, consume: Consumer): OutputPipe {
  if (SYSTEM === "windows") return openNamedPipe(consume);
  const directory = guardedDirectory("strongroom-run-", { inMemory: environment });
  try {
    const path = join(directory.path, "pipe");
    // Node has no function for that.
    const { status, error, stderr } = spawnSync("mkfifo", [path], { encoding: "utf8" });
    if (status !== 0) throw new Error(`mkfifo failed: ${error?.message ?? stderr.trim()}`, { cause: error });
    return openFifo(path, consume);
  } finally {
    directory.remove();
  }
}

function openFifo(path: string, consume: Consumer): OutputPipe {
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const input = openSync(path, constants.O_WRONLY);
  const buffer = Buffer.alloc(CHUNK_BYTES);
  const pass = (length: number): boolean => consume(buffer.subarray(0, length));
  const reader = new Socket({ fd: descriptor, readable: true, writable: false, onread: { buffer, callback: pass } });
  /** Passes on what the pipe holds, and closes it if no program can write to it. */
  const drain = (): void => {
    try {
      for (let total = 0; total < PIPE_BYTES_MAX && !reader.destroyed; ) {
        const length = readSync(descriptor, buffer);
        if (length === 0) reader.destroy();
        else pass(length);
        total += length;
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") reader.destroy(error as Error);
    }
  };
  return {
    input,
    closed: closingOf(reader.resume()),
    resume: () => void reader.resume(),
    end() {
      closeSync(input);
      // The event queue of macOS does not report that the last writer of a FIFO is gone.
      if (SYSTEM === "macos") drain();
    },
    abandon() {
      drain();
      reader.destroy();
    },
    destroy: () => void reader.destroy(),
  };
}

function openNamedPipe(consume: Consumer): OutputPipe {
  const path = `\\\\.\\pipe\\strongroom-${randomUUID()}`;
  const server = createServer().listen(path);
  // This is the only connection. Data flows only towards the server, so another client could learn nothing.
  const input = openSync(path, "r+");
  let isAbandoned = false;
  const connected = new Promise<Socket>((resolve) => {
    server.once("connection", (reader) => {
      server.close();
      reader.on("data", (bytes: Buffer) => {
        if (!consume(bytes) && !isAbandoned) reader.pause();
      });
      resolve(reader);
    });
  });
  const abandon = async (reader: Socket): Promise<void> => {
    isAbandoned = true;
    const limit = reader.resume().bytesRead + PIPE_BYTES_MAX;
    for (let before = -1; reader.bytesRead > before && reader.bytesRead < limit; ) {
      before = reader.bytesRead;
      await sleep(nodeTimers, EMPTY_MS);
    }
    reader.destroy();
  };
  return {
    input,
    closed: connected.then(closingOf),
    resume: () => void connected.then((reader) => reader.resume()),
    end: () => closeSync(input),
    abandon: () => void connected.then(abandon),
    destroy: () => void connected.then((reader) => reader.destroy()),
  };
}

function closingOf(reader: Socket): Promise<Error | undefined> {
  return new Promise((resolve) => {
    reader.on("error", resolve).on("close", () => resolve(undefined));
  });
}
