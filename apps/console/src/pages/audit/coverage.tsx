/** The period of a search, and the parts of it that the search could not see. */
import type { ReactNode } from "react";
import { queryString } from "../../api/paths.ts";
import { Select } from "../../components/form.tsx";
import { Lines, Notice } from "../../components/states.tsx";
import type { Gap } from "./trail.ts";

const PERIODS = {
  "1h": "Last hour",
  "24h": "Last 24 hours",
  "168h": "Last 7 days",
  "720h": "Last 30 days",
  "": "All records",
};

/** Returns the address of the search for a client's requests. That page takes an empty `since` for one hour. */
export function searchHref(client: string, since: string): string {
  return `/audit/search${queryString({ client, since: since || "1970-01-01" })}`;
}

/** `since` is a duration before now, or empty for all records. */
export function PeriodSelect(props: { readonly since: string; readonly onChange: (since: string) => void }): ReactNode {
  return (
    <div>
      <Select<string> aria-label="Period" value={props.since} options={PERIODS} onChange={props.onChange} />
    </div>
  );
}

export function Gaps({ gaps }: { readonly gaps: readonly Gap[] }): ReactNode {
  const texts = gaps.map(({ node, message }) => (node ? `${node}: ${message}` : message));
  if (texts.length === 0) return null;
  return (
    <Notice tone="warn">
      <strong>The result is incomplete.</strong>
      <Lines lines={texts} />
    </Notice>
  );
}
