/** Writes the table of the guide on safe defaults, from the rules that `operator check-settings` applies. */
import type { Catalogue } from "@strongroom/catalogue";
import { withGeneratedPart } from "./generated-part.ts";
import { code, prose, table } from "./markdown.ts";

export const DEFAULTS_GUIDE = "docs/guides/operate/safe-defaults.md";

/** Returns the guide with the current rules. */
export function withOpenSettings(text: string, catalogue: Catalogue): string {
  const all = catalogue.flatMap(({ routes }) => routes.flatMap(({ openSettings = [] }) => openSettings));
  const rules = [...new Map(all.map((rule) => [rule.name, rule])).values()];
  const rows = rules.flatMap(({ risk, safer }) => (safer ? [[prose(risk), prose(safer.here), code(safer.field)]] : []));
  const others = rules.flatMap(({ risk, safer }) => (safer ? [] : `- ${prose(risk)}`));
  const parts = [
    table(["in Vault", "here", "field"], rows),
    "It also finds these, which are no defaults here:",
    others.join("\n"),
  ];
  return withGeneratedPart({ path: DEFAULTS_GUIDE, text }, parts.join("\n\n"));
}
