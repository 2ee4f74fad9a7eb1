/** The authenticator apps of a person. */
import { type ReactNode, useState } from "react";
import { fieldWords } from "../../api/command-line.ts";
import { useRead } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { Value } from "../../components/copy.tsx";
import { ActionButton, Dialog } from "../../components/dialog.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";

interface Method {
  readonly id: string;
  readonly name: string;
  readonly issuer: string;
  readonly enrolled: boolean;
  readonly enforced: boolean;
}

interface Secret {
  /** A PNG in base64. Empty if the method makes no QR codes. */
  readonly barcode: string;
  readonly url: string;
}

const GENERATE = "identity/mfa/method/totp/admin-generate";
const DESTROY = "identity/mfa/method/totp/admin-destroy";

export function Enrolment({ id, name }: { readonly id: string; readonly name: string }): ReactNode {
  const { may } = useRules();
  const path = `identity/mfa/enrolment/${id}`;
  const query = useRead<{ methods: readonly Method[] }>(path, { enabled: may(path, "read") });
  const [secret, setSecret] = useState<Secret>();
  if (!may(path, "read") || query.data?.methods.length === 0) return null;
  const action = ({ id: methodId, enrolled, enforced }: Method): ReactNode => {
    const body = { method_id: methodId, entity_id: id };
    const endpoint = enrolled ? DESTROY : GENERATE;
    const run = async (): Promise<void> => {
      const created = await write<Secret | null | undefined>(endpoint, body);
      if (!enrolled && !created) throw new Error("The person was enrolled meanwhile.");
      setSecret(created ?? undefined);
    };
    const verb = enrolled ? "Reset" : "Enrol";
    if (!may(endpoint, "update")) return null;
    return (
      <ActionButton
        dangerous={enrolled}
        verb={verb}
        title={`${verb} the authenticator app of ${name}?`}
        command={["write", endpoint, ...fieldWords(body)]}
        run={run}
      >
        <p>
          {enrolled
            ? `The codes of the present app are refused.${enforced ? " A login that needs them fails until the person is enrolled again." : ""}`
            : "The next step shows a QR code once. The person scans it with an authenticator app."}
        </p>
      </ActionButton>
    );
  };
  return (
    <Card flush title="Authenticator apps">
      <Loaded query={query}>
        {({ methods }) => (
          <Table
            label="Authenticator apps"
            rows={methods}
            keyOf={(method) => method.id}
            columns={{
              Method: (method) => method.name || method.issuer,
              State: ({ enrolled, enforced }) => (
                <Badge tone={enrolled ? "good" : enforced ? "warn" : "neutral"}>
                  {enrolled ? "enrolled" : enforced ? "enforced, not enrolled" : "not enrolled"}
                </Badge>
              ),
              Actions: action,
            }}
          />
        )}
      </Loaded>
      {secret && (
        <Dialog title={`QR code for ${name}`} onClose={() => setSecret(undefined)}>
          <p>Scan it with the authenticator app now. It is not shown again.</p>
          {secret.barcode !== "" && (
            <div>
              <img alt="QR code" src={`data:image/png;base64,${secret.barcode}`} />
            </div>
          )}
          <Value masked name="the setup link" text={secret.url} />
          <div className="row end">
            <Button look="primary" onClick={() => setSecret(undefined)}>
              Done
            </Button>
          </div>
        </Dialog>
      )}
    </Card>
  );
}
