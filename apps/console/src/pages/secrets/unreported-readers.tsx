/** The clients that have last read an old version of a secret, and do not report. */
import type { ReactNode } from "react";
import { useLoad } from "../../api/queries.ts";
import { read, request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { ActionButton } from "../../components/dialog.tsx";
import { Card } from "../../components/layout.tsx";
import { Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago } from "../../components/time.tsx";

interface Reader extends Readonly<Record<"path" | "client" | "role" | "token" | "address" | "last_read", string>> {
  readonly old: boolean;
  readonly consumer: string;
  readonly tokens: number;
  readonly token_ended: boolean;
}

/** The list is loaded again when `count` changes. */
export function OldReaders({ path, count }: { readonly path: string; readonly count: number }): ReactNode {
  const { may } = useRules();
  const consumers = `sys/consumers/${path}`;
  const query = useLoad(["secret", consumers, "readers", count], (signal) =>
    read<{ readers: readonly Reader[] }>("sys/unreported-readers", { query: { path }, signal }),
  );
  const forget = (name: string): ReactNode => (
    <ActionButton
      look="quiet"
      verb="Forget"
      title={`Forget ${name}?`}
      command={["consumers", `-forget=${name}`, path]}
      run={() => request({ operation: "delete", path: consumers, query: { consumer: name, since: "24h" } })}
    >
      <p>
        Its reads of old versions then no longer count. Do this only if every program of that name has restarted or
        ended.
      </p>
    </ActionButton>
  );
  return (
    <Card flush title="Readers of an old version">
      <Loaded query={query}>
        {({ readers }) => (
          <Table
            label="Readers of an old version"
            rows={readers.filter(({ old }) => old)}
            keyOf={(each) => JSON.stringify(each)}
            columns={{
              Client: ({ consumer, client }) => consumer || client,
              Role: ({ role }) => role,
              Token: ({ token, tokens, token_ended: hasEnded }) =>
                `${token}${tokens > 1 ? ` and ${tokens - 1} more` : ""}${hasEnded ? ", ended" : ""}`,
              Address: ({ address }) => address,
              "Last read": (each) => <Ago time={each.last_read} />,
              Actions: (each) => may(consumers, "delete") && forget(narrowestName(each)),
            }}
          />
        )}
      </Loaded>
    </Card>
  );
}

function narrowestName({ consumer, tokens, role, token, client }: Reader): string {
  return consumer || (tokens > 1 && role) || token || client;
}
