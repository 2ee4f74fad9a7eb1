import type { Ceremony } from "@strongroom/workflows/responses";
import { KeyRound } from "lucide-react";
import type { ReactNode } from "react";
import { goTo } from "../../api/location.ts";
import type { SealStatus } from "../../api/node.ts";
import { useRead } from "../../api/queries.ts";
import { request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { Empty, Loading } from "../../components/states.tsx";
import { useSession } from "../../session/store.ts";
import { CUSTODIANS, TITLES, useRekeyPath } from "./api.ts";
import { CRUMBS } from "./parts.tsx";
import { type Split, SplitForm } from "./split-form.tsx";

export function StartRekey({ status }: { readonly status: SealStatus }): ReactNode {
  const path = `${useRekeyPath()}/init`;
  const isLoggedIn = useSession() !== undefined;
  const { may, isKnown } = useRules("");
  const custody = useRead<Pick<Ceremony, "custodians">>(CUSTODIANS, {
    namespace: "",
    enabled: isLoggedIn && isKnown && may(CUSTODIANS, "read"),
  });
  const run = async ({ shares, threshold, custodians, pgpKeys }: Split): Promise<void> => {
    const body = {
      secret_shares: shares,
      secret_threshold: threshold,
      custodians,
      pgp_keys: pgpKeys,
      require_verification: true,
    };
    const started = await request<{ ceremony_id: string }>({ operation: "update", path, body, namespace: "" });
    goTo(`/ceremony/${started.ceremony_id}`);
  };
  if ((isLoggedIn && !isKnown) || custody.isLoading) return <Loading />;
  return (
    <Page
      title={TITLES.rekey}
      crumbs={CRUMBS}
      lead={`First ${status.t} of the current custodians approve. Then the new custodians receive their shares and confirm them. Until then the current shares stay valid.`}
    >
      {!isLoggedIn || !may(path, "sudo") ? (
        <Card>
          <Empty
            icon={KeyRound}
            title="An operator starts this ceremony"
            action={!isLoggedIn && <LinkButton href="/" text="Log in" />}
          >
            It needs a login with the capability sudo. Custodians then get a link.
          </Empty>
        </Card>
      ) : (
        <SplitForm
          verb="Start the ceremony"
          initial={{
            shares: status.n,
            threshold: status.t,
            custodians: custody.data?.custodians.map(({ label }) => label) ?? [],
          }}
          command={["ceremony", "start", "rekey"]}
          flag="key"
          run={run}
        />
      )}
    </Page>
  );
}
