/** The settings of one backup schedule. */
import type { ReactNode } from "react";
import { Page } from "../../components/layout.tsx";
import { Loaded } from "../../components/states.tsx";
import { useDescription } from "../../forms/description.ts";
import { ObjectForm } from "../../forms/object-form.tsx";
import { SCHEDULES } from "./catalog.ts";

const CRUMBS = [{ text: "Backup schedules", href: "/setup/backups" }];

export function ScheduleForm({ name }: { readonly name: string }): ReactNode {
  return (
    <Page
      title={`Schedule ${name}`}
      lead="A new store or key is tried before it is saved. Earlier backups stay where they are."
      crumbs={CRUMBS}
    >
      <Loaded query={useDescription("sys/")}>
        {({ endpoints }) => {
          const endpoint = endpoints.find(({ pattern }) => pattern === `${SCHEDULES}config/{name}`);
          return endpoint && <ObjectForm endpoint={endpoint} path={`${SCHEDULES}config/${name}`} />;
        }}
      </Loaded>
    </Page>
  );
}
