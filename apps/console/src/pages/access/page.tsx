/** Policies, and the tools that show what they grant. */
import type { ReactNode } from "react";
import { Redirect } from "wouter";
import { useMay } from "../../api/queries.ts";
import { Page, Tabs } from "../../components/layout.tsx";
import { Loading } from "../../components/states.tsx";
import type { SectionProps } from "../../shell/sections.ts";
import { Explain } from "./explain.tsx";
import { Policies } from "./policies.tsx";
import { PolicyPage } from "./policy.tsx";
import { WhoCan } from "./who-can.tsx";

/** Each view appears if the token has the capability on the path. */
const VIEWS = [
  { name: "policies", text: "Policies", View: Policies, path: "sys/policies/acl/", capability: "list" },
  { name: "explain", text: "Explain", View: Explain, path: "sys/policies/explain", capability: "update" },
  { name: "who-can", text: "Who can", View: WhoCan, path: "sys/policies/who-can", capability: "sudo" },
];

export default function AccessPage({ path }: SectionProps): ReactNode {
  const may = useMay(VIEWS.map((view) => view.path));
  const usable = VIEWS.filter((view) => may(view.path, view.capability));
  const [name = "", ...below] = path.split("/");
  const item = below.join("/");
  if (name === "policies" && item !== "") return <PolicyPage key={item} name={item} />;
  const view = VIEWS.find((each) => each.name === name);
  if (view === undefined)
    return may.isKnown ? <Redirect to={`/access/${usable[0]?.name ?? "explain"}`} replace /> : <Loading />;
  return (
    <Page title="Access" lead="Policies decide what each token may do.">
      <Tabs
        tabs={usable.map((each) => ({ text: each.text, href: `/access/${each.name}` }))}
        current={`/access/${name}`}
      />
      <view.View />
    </Page>
  );
}
