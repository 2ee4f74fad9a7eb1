import type { ReactNode } from "react";
import { goTo } from "../../api/location.ts";
import type { SealStatus } from "../../api/node.ts";
import { useAction } from "../../api/queries.ts";
import { request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { Failure, Loading } from "../../components/states.tsx";
import { useSession } from "../../session/store.ts";
import { submit, TITLES } from "./api.ts";
import { keep, keepPassword } from "./kept.ts";
import { Asker, CRUMBS } from "./parts.tsx";
import { ShareForm } from "./share-form.tsx";

interface Started {
  readonly ceremony_id: string;
  readonly otp: string;
}

const PATH = "sys/generate-root/attempt";
const COMMAND = ["ceremony", "start", "generate-root"];

export function StartRootToken({ status }: { readonly status: SealStatus }): ReactNode {
  const session = useSession();
  const { may, isKnown } = useRules("");
  const start = useAction(() => request<Started>({ operation: "update", path: PATH, body: {}, namespace: "" }), enter);
  const startWithShare = async (key: string): Promise<void> => {
    const started = await submit<Started>("sys/ceremony/generate-root", { key });
    keep({ givenTo: started.ceremony_id });
    enter(started);
  };
  if (session !== undefined && !isKnown) return <Loading />;
  return (
    <Page title={TITLES["generate-root"]} crumbs={CRUMBS}>
      <div className="narrow">
        <Card>
          <Asker name={status.cluster_name} />
          <p>
            A root token may read and change everything, and never expires. Once {status.t} of the custodians have
            approved, it appears in this tab. The custodians do not see it.
          </p>
          {session !== undefined && may(PATH, "sudo") ? (
            <>
              <Command words={COMMAND} />
              <Failure error={start.error} />
              <div className="row end">
                <Button look="primary" busy={start.isPending} onClick={() => start.mutate()}>
                  Start the ceremony
                </Button>
              </div>
            </>
          ) : (
            <>
              <p>Without a login that has the capability sudo, a custodian starts the ceremony with the first share.</p>
              <ShareForm verb="Start with my share" give={startWithShare} />
              <Command words={[...COMMAND, "-with-share"]} />
            </>
          )}
        </Card>
      </div>
    </Page>
  );
}

function enter({ ceremony_id: id, otp }: Started): void {
  keepPassword(id, otp);
  goTo(`/ceremony/${id}`);
}
