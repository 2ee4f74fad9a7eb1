/** The guided set-ups, and the lists of the backup schedules and links that they create. */
import { ShieldOff } from "lucide-react";
import type { ReactNode } from "react";
import { useNamespace, useParameter } from "../../api/location.ts";
import { useMounts } from "../../api/node.ts";
import { useRead } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { Card, Page, Tabs, Tile } from "../../components/layout.tsx";
import { Empty, Loading } from "../../components/states.tsx";
import { useSession } from "../../session/store.ts";
import type { SectionProps } from "../section-props.ts";
import { Backups } from "./backups.tsx";
import { listsOf, type Setup, type SetupName, setupHref, useSetups } from "./catalog.ts";
import { GROUP_NEEDS } from "./groups.tsx";
import { Guide } from "./guide.tsx";
import { Links } from "./links.tsx";
import type { Recipe } from "./recipe.ts";
import { approle } from "./recipes/approle.tsx";
import { backup } from "./recipes/backup.tsx";
import { ca } from "./recipes/ca.tsx";
import { database } from "./recipes/database.tsx";
import { ldap } from "./recipes/ldap.ts";
import { link } from "./recipes/link.tsx";
import { oidc } from "./recipes/oidc.tsx";
import { ScheduleForm } from "./schedule-form.tsx";

const RECIPES: Readonly<Record<SetupName, Recipe>> = { ca, database, oidc, ldap, approle, backup, link };

export default function SetupPage({ path }: SectionProps): ReactNode {
  const setups = useSetups();
  const rules = useRules();
  const mounts = useMounts().data ?? { stores: [], engines: [], logins: [] };
  const isRoot = useNamespace() === "";
  if (setups === undefined) return <Loading />;
  const chosen = setups.find(({ name }) => name === path);
  if (chosen !== undefined) return <RecipePage key={path} setup={chosen} />;

  const { hasBackups, linked } = listsOf({ ...rules, mounts, isRoot });
  const schedule = /^backups\/([^/]+)$/.exec(path)?.[1];
  if (hasBackups && schedule !== undefined) return <ScheduleForm key={schedule} name={schedule} />;
  const views = [
    ...(setups.length > 0 ? [{ text: "New", href: "/setup", content: <Catalog setups={setups} /> }] : []),
    ...(hasBackups ? [{ text: "Backup schedules", href: "/setup/backups", content: <Backups /> }] : []),
    ...(linked.length > 0 ? [{ text: "Links", href: "/setup/links", content: <Links mounts={linked} /> }] : []),
  ];
  const view = views.find(({ href }) => href === `/setup/${path}`) ?? views[0];
  return (
    <Page
      title="Set up"
      lead="Each set-up asks a few questions, tests the result, and shows the commands that do the same."
    >
      {views.length > 1 && <Tabs tabs={views} current={view?.href ?? ""} />}
      {view?.content ?? (
        <Card>
          <Empty icon={ShieldOff} title="Your token may run none of the set-ups" />
        </Card>
      )}
    </Page>
  );
}

function Catalog({ setups }: { readonly setups: readonly Setup[] }): ReactNode {
  return (
    <div className="tiles">
      {setups.map(({ name, title, lead, icon }) => (
        <Tile key={name} href={setupHref(name)} icon={icon} text={title} detail={lead} />
      ))}
    </div>
  );
}

function RecipePage({ setup: { name, title, mounts } }: { readonly setup: Setup }): ReactNode {
  const wanted = useParameter("mount");
  const namespace = useSession()?.namespace ?? "";
  const lookup = "auth/token/lookup-self";
  const enabled = useRules(namespace).may(lookup, "read");
  const own = useRead<{ policies: string[]; identity_policies?: string[] | null }>(lookup, { namespace, enabled });
  const { maySome } = useRules();
  const recipe = RECIPES[name];
  const situation = {
    mount: mounts.find((mount) => mount === wanted) ?? mounts[0] ?? "",
    mounts,
    held: [...(own.data?.policies ?? []), ...(own.data?.identity_policies ?? [])],
    mayMapGroups: GROUP_NEEDS.every(([pattern, capability]) => maySome(pattern, capability)),
  };
  return (
    <Page title={title} lead={recipe.lead} crumbs={[{ text: "Set up", href: "/setup" }]}>
      {own.isFetched || !enabled ? <Guide recipe={recipe} situation={situation} /> : <Loading />}
    </Page>
  );
}
