/** The page of a secret, with the tabs that the token can use. */
import { Siren } from "lucide-react";
import type { ReactNode } from "react";
import { useParameter } from "../../api/location.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { InvisibleNote } from "../../components/invisible.tsx";
import { Page, Tabs } from "../../components/layout.tsx";
import { mayReview } from "../access/holders.ts";
import { Holders } from "../access/who-can.tsx";
import { maySearchTrail } from "../audit/trail.ts";
import { incidentHref } from "../incident/links.tsx";
import { Readers } from "../incident/readers.tsx";
import { Consumers } from "./consumers.tsx";
import { headingOf } from "./crumbs.ts";
import { References } from "./references.tsx";
import { Report } from "./report.tsx";
import { Rotation } from "./rotation.tsx";
import { apiPath, type Entry, hrefOf, isCubbyhole } from "./store.ts";
import { Values } from "./values.tsx";
import { Versions } from "./versions.tsx";
import { Waiting } from "./waiting.tsx";

/** The tabs that need a rule below `sys/`. */
const OF_THE_SYSTEM = ["consumers", "readers", "access"];

export function Secret({ entry }: { readonly entry: Entry }): ReactNode {
  const view = useParameter("view");
  const rules = useRules();
  const { may } = rules;
  const data = apiPath(entry, "data");
  const mayRead = (aspect: string): boolean => entry.hasVersions && may(apiPath(entry, aspect), "read");
  const maySearch = maySearchTrail(rules);
  const isShared = !isCubbyhole(entry.mount);
  const views = [
    { name: "", text: "Values", isUsable: true, content: <Values entry={entry} /> },
    { name: "versions", text: "Versions", isUsable: mayRead("metadata"), content: <Versions entry={entry} /> },
    { name: "rotation", text: "Rotation", isUsable: mayRead("rotation"), content: <Rotation entry={entry} /> },
    { name: "references", text: "References", isUsable: mayRead("references"), content: <References entry={entry} /> },
    {
      name: "consumers",
      text: "Consumers",
      isUsable: isShared && may(`sys/consumers/${entry.path}`, "read"),
      content: <Consumers entry={entry} />,
    },
    { name: "readers", text: "Who read this", isUsable: maySearch, content: <Readers path={data} /> },
    { name: "access", text: "Who can", isUsable: mayReview(rules), content: <Holders path={data} operation="read" /> },
  ].filter(({ isUsable }) => isUsable);
  const href = (name = ""): string => hrefOf(entry.path) + (name && `?view=${name}`);
  // A link from a colleague may name a tab that this token lacks.
  const shown = views.find(({ name }) => name === view) ?? views[0];
  // Like the menu, the page leads a token without known rules no further than its mounts.
  const offered = views.filter(({ name }) => !rules.isBlind || name === shown?.name || !OF_THE_SYSTEM.includes(name));
  const incident = maySearch && isShared && !rules.isBlind && (
    <LinkButton href={incidentHref(data)} icon={Siren} text="Report a leak" />
  );
  return (
    <Page {...headingOf(entry)} actions={incident}>
      <InvisibleNote label="The name" text={entry.name} />
      <Tabs tabs={offered.map(({ name, text }) => ({ text, href: href(name) }))} current={href(shown?.name)} />
      <Report key={view} entry={entry} />
      <Waiting path={entry.path} />
      {shown?.content}
    </Page>
  );
}
