/** The sections of engines and of auth methods. */
import type { ReactNode } from "react";
import { type Mount, mountOf, useMounts } from "../../api/node.ts";
import { Loaded } from "../../components/states.tsx";
import { useDescription } from "../../forms/description.ts";
import type { SectionProps } from "../section-props.ts";
import { LEASES, LeasesPage } from "./leases.tsx";
import { MountPage } from "./mount.tsx";
import { ENGINES, LOGINS, type MountKind, MountList } from "./mounts.tsx";

export default function EnginesPage({ path }: SectionProps): ReactNode {
  return path.startsWith(LEASES) ? (
    <LeasesPage path={path.slice(LEASES.length)} />
  ) : (
    <Mounts kind={ENGINES} path={path} />
  );
}

export function LoginsPage({ path }: SectionProps): ReactNode {
  return <Mounts kind={LOGINS} path={LOGINS.prefix + path} />;
}

function Mounts({ kind, path }: { readonly kind: MountKind; readonly path: string }): ReactNode {
  return (
    <Loaded query={useMounts()}>
      {({ engines, logins }) => {
        const mounts = kind === ENGINES ? engines : logins;
        const mount = mountOf(mounts, path);
        return mount ? (
          <Described key={mount.path} kind={kind} mount={mount} path={path} />
        ) : (
          <MountList kind={kind} mounts={mounts} />
        );
      }}
    </Loaded>
  );
}

function Described(props: { readonly kind: MountKind; readonly mount: Mount; readonly path: string }): ReactNode {
  return (
    <Loaded query={useDescription(props.mount.path, props.mount.running_sha256)}>
      {(description) => <MountPage {...props} description={description} />}
    </Loaded>
  );
}
