/** Policies, the tools that show what they grant, and the identities and namespaces that they apply to. */

import type { ReactNode } from "react";
import { Redirect } from "wouter";
import { useRules } from "../../api/rules.ts";
import { Page, Tabs } from "../../components/layout.tsx";
import { lazy } from "../../components/lazy.tsx";
import { Loading } from "../../components/states.tsx";
import type { SectionProps } from "../section-props.ts";
import { Explain } from "./explain.tsx";
import { Identities } from "./identity.tsx";
import { Namespaces } from "./namespaces.tsx";
import { Policies } from "./policies.tsx";
import { PolicyPage } from "./policy.tsx";
import { WhoCan } from "./who-can.tsx";

const OpenSettings = lazy(() => import("./open-settings.tsx"), <Loading />);

/** Each view has a tab if the token has the capability on the path. */
const VIEWS = [
  { name: "policies", text: "Policies", content: <Policies />, needs: ["sys/policies/acl/", "list"] },
  { name: "explain", text: "Explain", content: <Explain />, needs: ["sys/policies/explain", "update"] },
  { name: "who-can", text: "Who can", content: <WhoCan />, needs: ["sys/policies/who-can", "sudo"] },
  {
    name: "entities",
    text: "Entities",
    content: <Identities kind="entities" name="" />,
    needs: ["identity/entity/name/", "list"],
  },
  {
    name: "groups",
    text: "Groups",
    content: <Identities kind="groups" name="" />,
    needs: ["identity/group/name/", "list"],
  },
  { name: "namespaces", text: "Namespaces", content: <Namespaces />, needs: ["sys/namespaces/", "list"] },
  { name: "settings", text: "Open settings", content: <OpenSettings />, needs: ["sys/auth", "read"] },
] as const;

export default function AccessPage({ path }: SectionProps): ReactNode {
  const { isKnown, may } = useRules();
  // A token that may list entities or groups by ID has them in the section of people.
  const isElsewhere = (list: string): boolean => list.endsWith("/name/") && may(list.replace("/name/", "/id/"), "list");
  const tabs = VIEWS.filter(({ needs }) => may(needs[0], needs[1]) && !isElsewhere(needs[0])).map(({ name, text }) => ({
    text,
    href: `/access/${name}`,
  }));
  const [first, ...below] = path.split("/");
  const item = below.join("/");
  const view = VIEWS.find(({ name }) => name === first);
  if (view === undefined) return isKnown ? <Redirect to={tabs[0]?.href ?? "/access/explain"} replace /> : <Loading />;
  const href = `/access/${view.name}`;
  if (view.name === "policies" && item !== "") return <PolicyPage key={item} name={item} />;
  if ((view.name === "entities" || view.name === "groups") && item !== "") {
    return (
      <Page title={item} crumbs={[{ text: view.text, href }]}>
        <Identities kind={view.name} name={item} />
      </Page>
    );
  }
  return (
    <Page title="Access" lead="Policies decide what each token may do.">
      <Tabs tabs={tabs} current={href} />
      {view.content}
    </Page>
  );
}
