/** The button that ends a holder's access, in the way that its kind has. */
import type { Holder } from "@strongroom/workflows/responses";
import type { ReactNode } from "react";
import { fieldWords } from "../../api/command-line.ts";
import { useRead } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { ActionButton } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { OffboardLink } from "../incident/links.tsx";
import { holderName } from "./holder-name.tsx";

/** No token records that its policies come from the mapping of a directory's group, so that cannot be offboarded. */
const GROUP_MAPPING = /\/(?:groups|map\/teams)\/[^/]+$/;

/** `path` is the path that the holder reaches. A group is changed on its own page. */
export function Revocation({ holder, path }: { readonly holder: Holder; readonly path: string }): ReactNode {
  const { may } = useRules();
  const { kind, namespace, id, login_path: login } = holder;
  const name = holderName(holder);
  if (kind === "group" || (kind === "role" && GROUP_MAPPING.test(id))) return null;
  if (kind === "entity" || kind === "role")
    return <OffboardLink client={kind === "role" ? namespace + id : id} name={name} path={path} />;
  const button = (verb: string, endpoint: string, body: Record<string, string>, consequence: ReactNode): ReactNode =>
    may(endpoint, "update") &&
    (kind === "token" || may(endpoint, "sudo")) && (
      <ActionButton
        dangerous
        verb={verb}
        title={`${verb} ${name}?`}
        typed={holder.rules.some(({ policy }) => policy === "root") || name === "root" ? name : undefined}
        command={["write", ...(kind === "batch" ? ["-force"] : []), endpoint, ...fieldWords(body)]}
        run={() => write(endpoint, body)}
      >
        {consequence}
      </ActionButton>
    );
  if (kind === "token")
    return button(
      "Revoke",
      `${namespace}auth/token/revoke-accessor`,
      { accessor: id },
      <TokenConsequence accessor={id} />,
    );
  if (kind === "batch") {
    const consequence = (
      <p>
        A batch token cannot be revoked alone. This revokes every token that <code>{login}</code> has issued, also those
        of other clients. New logins still work.
      </p>
    );
    return login && button("Revoke", `${namespace}sys/leases/revoke-prefix/${login}`, {}, consequence);
  }
  return button(
    "Stop",
    "sys/standing/stop",
    { path: namespace + id },
    <p>The {kind} passes on no value until a token adopts it.</p>,
  );
}

function TokenConsequence({ accessor }: { readonly accessor: string }): ReactNode {
  const path = "auth/token/lookup-self";
  const { data } = useRead<{ accessor: string }>(path, { enabled: useRules().may(path, "read") });
  return (
    <>
      <p>
        The token, its children and their leases end at once. Its owner can log in again: offboarding prevents that.
      </p>
      {data?.accessor === accessor && <Notice tone="warn">This is your own token. You will be logged out.</Notice>}
    </>
  );
}
