/** Compares the outcomes of one step, and says in which direction they differ. */
import type { Outcome } from "./side.ts";

/** The servers get a request at the same time, and all lifetimes in the steps are many minutes apart. */
const TOLERANCE_SECONDS = 120;

export interface Gap {
  /** `answer`, or the name of a fact. */
  readonly about: string;
  /** `wider`: Strongroom admits, grants or signs something that Vault does not. */
  readonly direction: "narrower" | "other" | "wider";
  readonly vault: unknown;
  readonly ours: unknown;
}

export function gapsBetween({ vault, ours }: Readonly<Record<"vault" | "ours", Outcome>>): readonly Gap[] {
  // Neither server has done anything, and neither has denied the client.
  if ([vault, ours].every(({ status }) => status >= 400 && status !== 403)) return [];
  if (vault.answer !== ours.answer) {
    const direction = vault.answer === "refused" ? "wider" : ours.answer === "refused" ? "narrower" : "other";
    return [{ about: "answer", direction, vault: vault.answer, ours: ours.answer }];
  }
  return Object.keys(vault.facts).flatMap((about) => {
    const values = { vault: vault.facts[about], ours: ours.facts[about] };
    const direction = directionOf(about, values);
    return direction === undefined ? [] : { about, direction, ...values };
  });
}

function directionOf(about: string, { vault, ours }: Pick<Gap, "vault" | "ours">): Gap["direction"] | undefined {
  if (Array.isArray(vault) || Array.isArray(ours)) {
    const [there, here] = [vault, ours].map((list) => new Set(((list ?? []) as unknown[]).filter(Boolean))) as [
      Set<unknown>,
      Set<unknown>,
    ];
    return [...here].every((item) => there.has(item)) ? (here.size < there.size ? "narrower" : undefined) : "wider";
  }
  if (!about.endsWith("Seconds")) return (vault || undefined) === (ours || undefined) ? undefined : "other";
  // A time of 0 is no limit.
  const [there, here] = [Number(vault) || Number.MAX_VALUE, Number(ours) || Number.MAX_VALUE];
  return Math.abs(here - there) <= TOLERANCE_SECONDS ? undefined : here > there ? "wider" : "narrower";
}
