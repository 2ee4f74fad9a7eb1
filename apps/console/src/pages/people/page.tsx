/** People, their groups and their second factors. */
import { EyeOff } from "lucide-react";
import type { ReactNode } from "react";
import { Redirect } from "wouter";
import { GROUP_LIST, PEOPLE_LIST } from "../../api/people.ts";
import { useRules } from "../../api/rules.ts";
import { Page, Tabs } from "../../components/layout.tsx";
import { lazy } from "../../components/lazy.tsx";
import { Empty, Loading } from "../../components/states.tsx";
import type { SectionProps } from "../section-props.ts";
import { INVITATIONS } from "./invite.tsx";
import { GroupList, PeopleList } from "./lists.tsx";

// The lists open faster without the code of the other pages.
const PersonPage = lazy(async () => ({ default: (await import("./person.tsx")).PersonPage }), <Loading />);
const GroupPage = lazy(async () => ({ default: (await import("./group.tsx")).GroupPage }), <Loading />);
const Mfa = lazy(async () => ({ default: (await import("./mfa.tsx")).Mfa }), <Loading />);

/** A view has a tab if the token may list one of its paths. */
const VIEWS = [
  { name: "", text: "People", href: "/people", View: PeopleList, lists: [PEOPLE_LIST, INVITATIONS] },
  { name: "groups", text: "Groups", href: "/people/groups", View: GroupList, lists: [GROUP_LIST] },
  {
    name: "mfa",
    text: "MFA",
    href: "/people/mfa",
    View: Mfa,
    lists: ["identity/mfa/method/", "identity/mfa/login-enforcement/"],
  },
];

export default function PeoplePage({ path }: SectionProps): ReactNode {
  const { isKnown, may } = useRules();
  const [first = "", id = ""] = path.split("/");
  if (!isKnown) return <Loading />;
  if (first === "groups" && id !== "") return <GroupPage key={id} id={id} />;
  const view = VIEWS.find(({ name }) => name === first);
  if (view === undefined) return <PersonPage key={first} id={first} />;
  const tabs = VIEWS.filter(({ lists }) => lists.some((list) => may(list, "list")));
  if (tabs[0] !== undefined && !tabs.includes(view)) return <Redirect to={tabs[0].href} replace />;
  return (
    <Page title="People" lead="Each person or application, with its groups and second factors.">
      {tabs.length === 0 ? (
        <Empty icon={EyeOff} title="Your token cannot list people">
          It needs list on {PEOPLE_LIST}.
        </Empty>
      ) : (
        <>
          <Tabs tabs={tabs} current={view.href} />
          <view.View />
        </>
      )}
    </Page>
  );
}
