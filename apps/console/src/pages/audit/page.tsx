/** The audit trail of the whole cluster. The filter is in the address, so a search can be passed on as a link. */
import { type ReactNode, useState } from "react";
import { useSearch } from "wouter";
import { goTo, useNamespace } from "../../api/location.ts";
import { queryString } from "../../api/paths.ts";
import { queries } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { SubmitButton } from "../../components/button.tsx";
import { Checkbox, Form, inputsOf, optionsOf, SelectField, TextField } from "../../components/form.tsx";
import { Page, Tabs } from "../../components/layout.tsx";
import { Loading } from "../../components/states.tsx";
import type { SectionProps } from "../section-props.ts";
import { Devices, mayListDevices } from "./devices.tsx";
import { LiveRequests } from "./live.tsx";
import { type Filter, SearchResults } from "./search.tsx";

const TABS = [
  { text: "Live", href: "/audit" },
  { text: "Search", href: "/audit/search" },
];
const DEVICES = { text: "Devices", href: "/audit/devices" };
const OPERATIONS = { "": "any", ...optionsOf(["read", "list", "create", "update", "patch", "delete", "plan"]) };
const LIVE_FILTERS = ["path", "client", "operation", "errors"] as const;
const SEARCH_FILTERS = [...LIVE_FILTERS, "source", "request-id", "since", "until"] as const;

export default function AuditPage({ path }: SectionProps): ReactNode {
  const rules = useRules();
  const isRoot = useNamespace() === "";
  if (!rules.isKnown) return <Loading />;
  const mayRead = rules.may("sys/audit-tail", "sudo");
  const hasDevices = isRoot && mayListDevices(rules);
  const tabs = [...(mayRead ? TABS : []), ...(hasDevices ? [DEVICES] : [])];
  return (
    <Page title="Audit" lead="Every request that any node has answered. Values are never recorded.">
      {(isRoot && path === "devices") || (hasDevices && !mayRead) ? (
        <>
          <Tabs tabs={tabs} current={DEVICES.href} />
          <Devices />
        </>
      ) : (
        <Trail path={path} tabs={tabs} />
      )}
    </Page>
  );
}

function Trail({ path, tabs }: SectionProps & { readonly tabs: typeof TABS }): ReactNode {
  useSearch();
  const isSearch = path === "search";
  const given = new URLSearchParams(location.search);
  const entries = (isSearch ? SEARCH_FILTERS : LIVE_FILTERS).map((name) => [name, given.get(name) ?? ""]);
  const filter: Filter = Object.fromEntries(entries);
  if (isSearch) filter.since ||= "1h";
  const page = isSearch ? "/audit/search" : "/audit";
  const key = JSON.stringify(filter);
  const apply = (next: Filter): void => {
    goTo(page + queryString(next));
    if (JSON.stringify(next) === key) void queries.invalidateQueries({ queryKey: ["audit-search"] });
  };
  return (
    <>
      <Tabs tabs={tabs} current={page} />
      <FilterForm key={`form ${key}`} initial={filter} isSearch={isSearch} onSubmit={apply} />
      {isSearch ? <SearchResults filter={filter} /> : <LiveRequests key={key} filter={filter} />}
    </>
  );
}

function FilterForm(props: { initial: Filter; isSearch: boolean; onSubmit: (filter: Filter) => void }): ReactNode {
  const { initial, isSearch, onSubmit } = props;
  const [filter, setFilter] = useState(initial);
  const input = inputsOf(filter, setFilter);
  return (
    <Form className="card stack padded" onSubmit={() => onSubmit(filter)}>
      {isSearch && (
        <div className="row bottom">
          <TextField grow label="Since" placeholder="24h or 2026-01-02" {...input("since")} />
          <TextField grow label="Until" placeholder="now" {...input("until")} />
          <TextField grow label="Source address" placeholder="10.1.0.0/16" {...input("source")} />
          <TextField grow label="Request ID" {...input("request-id")} />
        </div>
      )}
      <div className="row bottom">
        <TextField grow label="Path" placeholder="secret/app/" {...input("path")} />
        <TextField grow label="Client" placeholder="Person, role or token" {...input("client")} />
        <SelectField<string> label="Operation" options={OPERATIONS} {...input("operation")} />
        <Checkbox
          label="Errors only"
          checked={Boolean(filter.errors)}
          onChange={(on) => input("errors").onChange(on ? "true" : "")}
        />
        <SubmitButton>{isSearch ? "Search" : "Apply"}</SubmitButton>
      </div>
    </Form>
  );
}
