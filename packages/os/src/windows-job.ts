/**
 * A job object of Windows. All that its processes start belongs to it too, even after their own end. Windows kills them all
 * when this process ends, however it does.
 */
import type { ChildProcess } from "node:child_process";
import { windowsLibrary } from "./windows-library.ts";

const KERNEL = {
  CreateJobObjectW: { arguments: ["pointer", "pointer"], return: "pointer" },
  SetInformationJobObject: { arguments: ["pointer", "i32", "pointer", "u32"], return: "i32" },
  QueryInformationJobObject: { arguments: ["pointer", "i32", "pointer", "u32", "pointer"], return: "i32" },
  AssignProcessToJobObject: { arguments: ["pointer", "pointer"], return: "i32" },
  TerminateJobObject: { arguments: ["pointer", "u32"], return: "i32" },
  OpenProcess: { arguments: ["u32", "i32", "u32"], return: "pointer" },
  CloseHandle: { arguments: ["pointer"], return: "i32" },
} as const;

/** JOBOBJECT_BASIC_ACCOUNTING_INFORMATION and JOBOBJECT_EXTENDED_LIMIT_INFORMATION, in a process of 64 bits. */
const ACCOUNTING = { class: 1, bytes: 48, activeProcessesAt: 40 };
const LIMITS = { class: 9, bytes: 144, flagsAt: 16 };
const KILL_ON_JOB_CLOSE = 0x2000;
/** Without it, a program that asks to start another outside the job fails. */
const BREAKAWAY_OK = 0x800;
const PROCESS_SET_QUOTA = 0x100;
const PROCESS_TERMINATE = 0x1;
const EXIT_TERMINATED = 1;

export class WindowsJob {
  readonly #kernel = windowsLibrary("kernel32", KERNEL);
  #handle: bigint | undefined;
  #first: ChildProcess | undefined;

  /** Makes the process that `start` returns the first of the job. Node cannot start it suspended, so it joins a moment later. */
  adopt(start: () => ChildProcess): ChildProcess {
    const kernel = this.#kernel;
    const job = kernel.CreateJobObjectW(null, null);
    const limits = Buffer.alloc(LIMITS.bytes);
    limits.writeUInt32LE(KILL_ON_JOB_CLOSE | BREAKAWAY_OK, LIMITS.flagsAt);
    kernel.SetInformationJobObject(job, LIMITS.class, limits, limits.length);
    try {
      this.#first = start();
      const opened = kernel.OpenProcess(PROCESS_SET_QUOTA | PROCESS_TERMINATE, 0, this.#first.pid ?? 0);
      if (kernel.AssignProcessToJobObject(job, opened) !== 0) this.#handle = job;
      kernel.CloseHandle(opened);
      return this.#first;
    } finally {
      if (this.#handle === undefined) kernel.CloseHandle(job);
    }
  }

  /** Kills all processes, or only the first if Windows has kept it out of the job. */
  terminate(): void {
    if (this.#handle === undefined) this.#first?.kill();
    else this.#kernel.TerminateJobObject(this.#handle, EXIT_TERMINATED);
  }

  /** Releases the job once it is empty. */
  hasProcesses(): boolean {
    if (this.#handle === undefined) return false;
    const counts = Buffer.alloc(ACCOUNTING.bytes);
    this.#kernel.QueryInformationJobObject(this.#handle, ACCOUNTING.class, counts, counts.length, null);
    if (counts.readUInt32LE(ACCOUNTING.activeProcessesAt) > 0) return true;
    this.#kernel.CloseHandle(this.#handle);
    this.#handle = undefined;
    return false;
  }
}
