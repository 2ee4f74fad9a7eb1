/** One machine of the year: its files, its program, and what that has said. */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Cluster, Link } from "./cluster.ts";
import { type Kind, PROGRAMS, type Program, type Setting } from "./programs.ts";

type File = Parameters<Setting["path"]>[0];

interface Surroundings {
  readonly cluster: Cluster;
  readonly folder: string;
  readonly connect: Link["connect"];
  readonly violate: (law: string, detail: string) => void;
}

/** A server forgets failed logins after this time. */
const COUNTER_RESET_MS = 15 * 60_000;
const UNCOUNTED_MAX = 15;

export class Machine {
  readonly kind: Kind;
  /** The last usable content of each file. */
  readonly files: Partial<Record<File, string>> = {};
  /** All that the program has logged or thrown since it was last in good order. */
  readonly reasons: Set<string> = new Set();
  /** The lines of its log since the last event. */
  readonly lines: Set<string> = new Set();
  link: Link | undefined;
  program: Program | undefined;
  readonly #around: Surroundings;

  constructor(kind: Kind, around: Surroundings) {
    this.kind = kind;
    this.#around = around;
  }

  /** The token's file is the agent's sink, which its neighbour reads. */
  path(file: File): string {
    return join(this.#around.folder, file === "token" ? file : `${this.kind}.${file}`);
  }

  write(file: File, text: string): void {
    writeFileSync(`${this.path(file)}.new`, text);
    renameSync(`${this.path(file)}.new`, this.path(file));
    if (text !== "") this.files[file] = text;
  }

  async start(nodes: readonly string[], seed: number): Promise<void> {
    const { cluster, folder, connect, violate } = this.#around;
    this.kill();
    const link = Object.assign(new Link(cluster, seed), { connect, onRefusedLogin: this.#countRefusals() });
    const say = (text: string): void => {
      if (link.state === "dead") return;
      if (this.lines.has(text)) violate("said twice", `${this.kind}: ${text}`);
      this.lines.add(text);
      this.reasons.add(text);
    };
    this.link = link;
    const consumer = { host: folder, instance: this.kind };
    const fail = (text: string): void => void this.reasons.add(text);
    const starting = PROGRAMS[this.kind]({
      cluster,
      link,
      nodes,
      consumer,
      say,
      fail,
      path: (file) => this.path(file),
    }).then(
      (program) => {
        this.program = program;
      },
      (error: unknown) => violate("not served", `${this.kind} does not start: ${String(error)}`),
    );
    // The others wait for the cluster, and so perhaps for a timer.
    if (this.kind === "agent") await starting;
    await cluster.leap(0);
  }

  kill(): void {
    if (this.link !== undefined) this.link.state = "dead";
    this.program?.close?.();
    this.program = undefined;
  }

  #countRefusals(): Link["onRefusedLogin"] {
    const { cluster, violate } = this.#around;
    let recent: { readonly body: string; readonly atMs: number }[] = [];
    return (body, subcode) => {
      const atMs = cluster.time.monotonicMs();
      recent = [...recent.filter((each) => each.body === body && atMs - each.atMs < COUNTER_RESET_MS), { body, atMs }];
      if (recent.length > (subcode === undefined ? 1 : UNCOUNTED_MAX))
        violate("insists", `${this.kind} has sent a refused credential ${recent.length} times in 15 minutes`);
    };
  }
}
