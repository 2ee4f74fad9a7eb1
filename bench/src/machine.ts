import { cpus } from "node:os";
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
