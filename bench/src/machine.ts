import { mkdirSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { dirname } from "node:path";
import { VERSION } from "@strongroom/runtime";

export interface Machine {
  readonly release: string;
  readonly cpu: string | undefined;
  readonly cores: number;
  readonly node: string;
}

/** Says what a result was measured with. */
export const machine: Machine = {
  release: VERSION,
  cpu: cpus()[0]?.model,
  cores: cpus().length,
  node: process.version,
};

/** Writes figures as JSON, together with the machine. */
export function saveResult(file: string, figures: object): void {
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === "number" ? Number(value.toFixed(3)) : value;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${JSON.stringify({ machine, ...figures }, rounded, 2)}\n`);
}
