/** The form of a declared difference, and the questions that it asks of the evidence. */
import type { OtherEffect } from "@strongroom/transfer";
import type { Evidence } from "./evidence.ts";

export interface Declared {
  readonly name: string;
  /** The page below `docs/guides`, and some words of its sentence. */
  readonly manual: readonly [page: string, words: string];
  /**
   * - `stricter`: Strongroom never admits or grants more.
   * - `lenient`: Strongroom takes a request that Vault refuses, but lifts no restriction of a policy or a role.
   * - `compared`: the import's comparison of access lists what a client gains and loses.
   * - Otherwise a client may gain access.
   */
  readonly effect: "compared" | "lenient" | "stricter" | OtherEffect;
  readonly explains: (evidence: Evidence) => boolean;
}

export const isAt = ({ step }: Evidence, path: RegExp): boolean => path.test(step.path);
export const given = ({ step }: Evidence, name: string): unknown => step.body?.[name];
export const onlyWeAdmit = ({ gap }: Evidence): boolean => gap.about === "answer" && gap.vault === "refused";
export const onlyVaultAdmits = ({ gap }: Evidence): boolean => gap.about === "answer" && gap.ours === "refused";
export const vaultSays = ({ vault }: Evidence, text: RegExp): boolean => text.test(vault.error);
export const weSay = ({ ours }: Evidence, text: RegExp): boolean => text.test(ours.error);
export const isLifetime = ({ gap }: Evidence): boolean => gap.about === "ttlSeconds";
export const texts = (value: unknown): readonly string[] => [value ?? []].flat().map(String);

/** True if the token descends from a login with an AppRole that was deleted since. */
export function hasLostRole(it: Evidence, token: string | undefined): boolean {
  const at = it.history.findIndex(({ outcome }) => token !== undefined && token in outcome.bound);
  const issued = it.history[at]?.step;
  if (issued === undefined) return false;
  if (issued.path !== "auth/approle/login") return hasLostRole(it, issued.as);
  return it.history.slice(at).some(({ step }) => step.method === "DELETE" && step.path === issued.role);
}
