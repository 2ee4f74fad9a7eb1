/** What a command is about to do to a release. */
import { KubernetesError } from "@strongroom/kubernetes/release";
import { NetworkError } from "@strongroom/network";
import { asError } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import { confirm } from "../input/question.ts";
import type { Terminal } from "../input/terminal.ts";
import { Steps } from "../output/steps.ts";

export interface Step {
  /** An imperative sentence. */
  readonly title: string;
  /** The step prompts or prints, so it gets no spinner. */
  readonly talks?: true;
  run(): Promise<unknown>;
}

export interface Plan {
  readonly steps: readonly Step[];
  /** Text for the operator before the question. */
  readonly notice?: string;
  /** The steps may destroy what exists only once, so a missing terminal is no yes. */
  readonly needsConsent?: boolean;
  /** Throws if the operator may not carry out all steps. */
  readonly authorize?: () => Promise<void>;
}

/** Prints the plan, asks on a terminal, and runs it. Returns false if it was only printed. Throws `LocalError` for a no. */
export async function carryOut(
  terminal: Terminal,
  { steps, notice = "", needsConsent, authorize }: Plan,
  flags: { readonly plan: boolean; readonly yes: boolean },
): Promise<boolean> {
  const lines = steps.map(({ title }, i) => `  ${i + 1}. ${title}\n`).join("");
  terminal.out(`${lines || "Nothing is left to do.\n"}${notice && `\n${notice}\n`}\n`);
  if (steps.length > 0) await authorize?.();
  if (flags.plan) return false;
  if (needsConsent && !flags.yes && terminal.ask === undefined)
    throw new LocalError("Nothing was changed. To accept this loss without a terminal, add -yes.");
  if (steps.length > 0 && !flags.yes) await confirm(terminal);
  const printer = new Steps(terminal);
  try {
    for (const step of steps) await (step.talks ? step.run() : printer.run(step.title, () => step.run()));
  } catch (error) {
    if ([RemoteError, KubernetesError, NetworkError].some((kind) => error instanceof kind))
      asError(error).message += "\n\nRemove the cause, and run the command again to resume.";
    throw error;
  }
  return true;
}
