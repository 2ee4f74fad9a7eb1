/** The last step of an incident: the leaked value is replaced, in the way that its engine has. */
import { routeOf } from "@strongroom/catalogue";
import { RefreshCw } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import type { Mount } from "../../api/node.ts";
import { useLoad } from "../../api/queries.ts";
import { orMissing, read, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { ActionButton } from "../../components/dialog.tsx";
import { Card } from "../../components/layout.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { backendAt } from "../engines/backend.ts";
import { apiPath, type Entry, hrefOf } from "../secrets/store.ts";

interface ReplacementProps {
  readonly path: string;
  readonly mount: Mount | undefined;
  readonly secret: Entry | undefined;
}

export function Replacement({ path, mount, secret }: ReplacementProps): ReactNode {
  const inMount = path.slice(mount?.path.length);
  // A pattern names no role, so there is nothing to rotate or revoke.
  const backend = mount && !secret && !/[*+]/.test(inMount) ? backendAt(mount) : undefined;
  const route = backend && routeOf(backend, inMount);
  const rotation = route?.rotatedAt && `${mount?.path}${route.rotatedAt}${inMount.slice(route.pattern.search(/[:*]/))}`;
  return (
    <Card title="Replace the value">
      <p className="muted">
        End the access of each client that you do not trust first, or the new value leaks the same way.
      </p>
      {secret && <NewVersion path={path} secret={secret} />}
      {rotation && (
        <Step verb="Rotate" endpoint={rotation} done="The role has a new password.">
          The role gets a new password, and applications must read it again. A role with two users needs two rotations.
        </Step>
      )}
      {route?.leased && (
        <Step
          verb="Revoke"
          endpoint={`sys/leases/revoke-prefix/${path}`}
          done="The revocation of the leases has begun."
        >
          All credentials of this role are revoked, also those that applications use.
        </Step>
      )}
      {!secret && !rotation && !route?.leased && <p>Replace the value in the engine that serves this path.</p>}
    </Card>
  );
}

function NewVersion({ path, secret }: { readonly path: string; readonly secret: Entry }): ReactNode {
  const { may } = useRules();
  const settings = apiPath(secret, "rotation");
  const enabled = secret.hasVersions && may(settings, "read");
  const load = () => orMissing(read<{ key: string }>(settings));
  const { data: rotation, error } = useLoad(["rotation of", settings], load, { enabled });
  return (
    <>
      <Failure error={error} />
      {rotation?.key && may(path, "update", "patch") && (
        <Step verb="Rotate" endpoint={apiPath(secret, "rotate")} done={`The key ${rotation.key} has a new value.`}>
          A new version gets a random <code>{rotation.key}</code>. The other keys keep their values.
        </Step>
      )}
      <p>
        For a value that the cluster does not generate, change it in the system that accepts it, and then{" "}
        {may(path, "update", "patch") ? (
          <Link href={hrefOf(secret.path)}>edit the secret</Link>
        ) : (
          "have the secret edited"
        )}
        .
      </p>
    </>
  );
}

interface StepProps {
  readonly verb: string;
  readonly endpoint: string;
  readonly done: string;
  /** The consequence. */
  readonly children: ReactNode;
}

function Step({ verb, endpoint, done, children }: StepProps): ReactNode {
  const { may } = useRules();
  const [isDone, setDone] = useState(false);
  const needsSudo = endpoint.startsWith("sys/");
  if (!may(endpoint, "update") || (needsSudo && !may(endpoint, "sudo"))) {
    return (
      <p>
        To {verb.toLowerCase()} it, a token needs update{needsSudo && " and sudo"} on <code>{endpoint}</code>.
      </p>
    );
  }
  return (
    <>
      <div>
        <ActionButton
          look="primary"
          icon={RefreshCw}
          verb={verb}
          text={`${verb} now`}
          title={`${verb} now?`}
          command={["write", "-force", endpoint]}
          run={() => write(endpoint)}
          onDone={() => setDone(true)}
        >
          <p>{children}</p>
        </ActionButton>
      </div>
      {isDone && <Notice tone="good">{done}</Notice>}
    </>
  );
}
