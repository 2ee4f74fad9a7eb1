/**
 * The device `file`: appends lines to a file. A file that was moved or deleted is created again within a second, or at
 * once when the device is reopened. It only writes to a regular file of audit records that belongs to this process.
 * On the node's own disk it pauses before it would take the space that the node keeps free.
 */

import { constants } from "node:fs";
import { type FileHandle, open, realpath, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { isOwnFile } from "@strongroom/os";
import { type Clock, LINE_FEED, type Slots } from "@strongroom/runtime";
import { diskLevel, mebibytes, sharesDisk, spareBytes } from "@strongroom/storage";
import { DeviceFailedError, DevicePausedError } from "../errors.ts";
import { RECORD_START } from "../stream/lines.ts";
import type { AuditDevice } from "./device.ts";

export interface FileDeviceParts {
  readonly clock: Clock;
  /** Limits file operations that may hang: the whole process shares a few threads for them. */
  readonly slots: Slots;
  /** Throws for a path that this node must not write, after links in its directories are resolved. */
  readonly check: (path: string) => void;
  /** The directories of the node's data and streams. */
  readonly ownDirectories: readonly string[];
  readonly minFreeBytes: number;
}

const FLAGS = constants.O_RDWR | constants.O_APPEND | constants.O_CREAT | constants.O_NOFOLLOW | constants.O_NONBLOCK;
const CHECK_INTERVAL_MS = 1000;
/** A paused device resumes once this part of `min_free_bytes` is spare. */
const RESUME_SHARE = 1 / 4;

interface OpenFile {
  readonly handle: FileHandle;
  readonly device: number;
  readonly inode: number;
}

export class FileDevice implements AuditDevice {
  readonly maxLineBytes: number = Number.POSITIVE_INFINITY;
  readonly settleMs = 0;
  sharedFile: string | undefined;
  readonly #path: string;
  readonly #mode: number | undefined;
  readonly #parts: FileDeviceParts;
  #file: OpenFile | undefined;
  #checkedMs = 0;
  #reopen = false;
  #closed = false;
  #isPaused = false;

  constructor(target: { readonly path: string; readonly mode: number | undefined }, parts: FileDeviceParts) {
    this.#path = target.path;
    this.#mode = target.mode;
    this.#parts = parts;
  }

  get file(): string {
    return this.#path;
  }

  async write(lines: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
    await this.#parts.slots.use(signal, async () => {
      try {
        const { handle } = await this.#current();
        if (this.sharedFile !== undefined) this.#requireRoom();
        const bytes = joined(lines);
        let written = 0;
        while (written < bytes.length) {
          written += (await handle.write(bytes, written, bytes.length - written)).bytesWritten;
        }
      } catch (error) {
        // A partly written last line is completed when the file is opened again.
        await this.#drop();
        throw error;
      } finally {
        // Closed meanwhile: the file may have been opened after that.
        if (this.#closed) await this.#drop();
      }
    });
  }

  reopen(): void {
    this.#reopen = true;
  }

  close(): Promise<void> {
    this.#closed = true;
    return this.#drop();
  }

  #requireRoom(): void {
    const level = diskLevel(dirname(this.#path), this.#parts.minFreeBytes);
    const [spare, marginBytes] = [spareBytes(level, "copies"), level.lowBytes * RESUME_SHARE];
    this.#isPaused = spare < (this.#isPaused ? marginBytes : 0);
    if (!this.#isPaused) return;
    const needed = mebibytes(level.freeBytes - spare + marginBytes);
    throw new DevicePausedError(`${this.#path} is on the node's own disk, and waits until ${needed} are free there`);
  }

  async #current(): Promise<OpenFile> {
    const { clock } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (this.#file !== undefined && nowMs - this.#checkedMs >= CHECK_INTERVAL_MS) {
      this.#checkedMs = nowMs;
      const there = await stat(this.#path).catch(() => undefined);
      if (there?.ino !== this.#file.inode || there.dev !== this.#file.device) this.#reopen = true;
    }
    if (this.#reopen) await this.#drop();
    this.#reopen = false;
    this.#file ??= await this.#open();
    return this.#file;
  }

  async #open(): Promise<OpenFile> {
    const directory = await realpath(dirname(this.#path));
    this.#parts.check(join(directory, basename(this.#path)));
    const handle = await open(this.#path, FLAGS, this.#mode ?? 0o600);
    try {
      const found = await handle.stat();
      if (!found.isFile()) throw new DeviceFailedError(`${this.#path} is not a regular file`);
      const { dev: device, ino: inode, size, mode } = found;
      if (!isOwnFile(found)) throw new DeviceFailedError(`${this.#path} belongs to another user`);
      if (size > 0) {
        const { bytesRead, buffer } = await handle.read(Buffer.alloc(RECORD_START.length), 0, RECORD_START.length, 0);
        if (buffer.toString("latin1", 0, bytesRead) !== RECORD_START) {
          throw new DeviceFailedError(`${this.#path} contains something other than audit records`);
        }
        const { buffer: last } = await handle.read(Buffer.alloc(1), 0, 1, size - 1);
        if (last[0] !== LINE_FEED) await handle.write("\n");
      }
      if (this.#mode !== undefined && (mode & 0o7777) !== this.#mode) await handle.chmod(this.#mode);
      this.sharedFile = (await sharesDisk(directory, this.#parts.ownDirectories)) ? this.#path : undefined;
      this.#checkedMs = this.#parts.clock.monotonicMs();
      return { handle, device, inode };
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  async #drop(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.handle.close().catch(() => undefined);
  }
}

/** Lines are usually adjacent views of what was read from the stream, and then need no copy. */
function joined(lines: readonly Uint8Array[]): Uint8Array {
  const [first] = lines;
  if (first === undefined) return new Uint8Array(0);
  let end = first.byteOffset;
  for (const { buffer, byteOffset, length } of lines) {
    if (buffer !== first.buffer || byteOffset !== end) return Buffer.concat(lines);
    end += length;
  }
  return new Uint8Array(first.buffer, first.byteOffset, end - first.byteOffset);
}
