/** The page for operators on call, from the kinds of condition that the product declares. */
import { join } from "node:path";
import type { ConditionKind } from "@strongroom/runtime";
import type { Descriptions } from "./descriptions.ts";
import { code, linkTo, type Page, page, prose, table } from "./markdown.ts";
import { ROOT, sourceFiles } from "./sources.ts";

/** Returns the kinds that the files ending in `-conditions.ts` export, by name. */
export async function definedConditions(): Promise<ConditionKind[]> {
  const files = sourceFiles("{packages,apps}/*/src/**/*-conditions.ts");
  const modules = await Promise.all(files.map((file): Promise<object> => import(join(ROOT, file))));
  const kinds = new Set(modules.flatMap((exported): unknown[] => Object.values(exported)).filter(isKind));
  return [...kinds].sort((a, b) => (a.name < b.name ? -1 : 1));
}

export async function conditionsPage(descriptions: Descriptions): Promise<Page> {
  const kinds = await definedConditions();
  const rows = kinds.map(({ name, severity, scope, summary }) => [
    linkTo(name),
    severity,
    scope,
    descriptions.line(`condition ${name}`, summary),
  ]);
  const remedies = kinds.flatMap(({ name, remedy }) => [`## ${code(name)}`, prose(remedy)]);
  return page("conditions.md", { title: "Conditions", source: "the files that end in -conditions.ts" }, [
    LEAD,
    table(["kind", "severity", "scope", "meaning"], rows),
    ...remedies,
  ]);
}

function isKind(value: unknown): value is ConditionKind {
  return typeof value === "object" && value !== null && "severity" in value && "remedy" in value;
}

const LEAD = `This page is for operators on call. The alert \`StrongroomCondition\` names a kind of
[condition](../guides/operate/monitoring.md#conditions). Run \`strongroom status\` against the node: it shows the subjects, and the
remedy with \`SUBJECT\` filled in. A critical condition makes requests fail or puts data at risk now.

\`StrongroomNodeSilent\`, \`StrongroomMajoritySilent\` and \`StrongroomNotScraped\` mean that Prometheus gets no answer. Run
\`strongroom operator diagnose -config=FILE\` on the node's machine. If the node serves, check the scrape's token, CA and network.`;
