/** The first page of a mount. */
import type { ReactNode } from "react";
import { Redirect } from "wouter";
import { useLoad } from "../../api/queries.ts";
import { Card } from "../../components/layout.tsx";
import { Empty, Loading } from "../../components/states.tsx";
import type { Setup } from "../setup/catalog.ts";
import { isEmpty } from "../setup/emptiness.ts";
import { SetupLink } from "../setup/setup-link.tsx";

interface FirstStepsProps {
  readonly setup: Setup;
  readonly mountPath: string;
  /** The page for a mount that is in use. */
  readonly usual: string;
}

/** Offers the set-up of an empty mount, and otherwise leads to its usual page. */
export function FirstSteps({ setup, mountPath, usual }: FirstStepsProps): ReactNode {
  const { data, isPending } = useLoad(["empty", mountPath], () => isEmpty(setup.name, mountPath));
  if (isPending) return <Loading />;
  if (data !== true) return <Redirect to={usual} replace />;
  return (
    <Card>
      <Empty
        icon={setup.icon}
        tone="info"
        title="This mount is empty"
        action={<SetupLink name={setup.name} mount={mountPath} />}
      >
        {setup.lead}: the set-up asks a few questions and tests the result.
      </Empty>
    </Card>
  );
}
