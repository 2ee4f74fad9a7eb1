/** The settings that every mount has, such as the lifetimes of its leases. */
import type { ReactNode } from "react";
import { Link } from "wouter";
import type { Mount } from "../../api/node.ts";
import { encodePath } from "../../api/paths.ts";
import { useRead } from "../../api/queries.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { Loaded, Notice } from "../../components/states.tsx";
import { useDescription } from "../../forms/description.ts";
import { ObjectForm } from "../../forms/object-form.tsx";
import { durationText } from "../../forms/values.ts";

const LIFETIMES = ["default_lease_ttl", "max_lease_ttl"];
const AUDIT = ["audit_non_hmac_request_keys", "audit_non_hmac_response_keys"];
const HEADERS = ["passthrough_request_headers", "allowed_response_headers"];

/** Returns the path at which the token may read the mount's tuning, if there is one. An auth method has two. */
export function tuningPath({ path }: Mount, { may }: Pick<Rules, "may">): string | undefined {
  const withSudo = path.startsWith("auth/") && may(`sys/${path}tune`, "sudo") ? [`sys/${path}tune`] : [];
  return [...withSudo, `sys/mounts/${path}tune`].find((each) => may(each, "read"));
}

export function Tuning({ mount, path }: { readonly mount: Mount; readonly path: string }): ReactNode {
  const ofLogins = mount.path.startsWith("auth/") && mount.type !== "token" ? ["token_type", "listing_visibility"] : [];
  return (
    <Loaded query={useDescription("sys/")}>
      {({ endpoints }) => {
        const endpoint = endpoints.find(({ pattern }) => pattern === "sys/mounts/{path}/tune");
        if (endpoint === undefined) return null;
        // These fields also take the word "system", so the server describes them without a type.
        const durations = LIFETIMES.map((name) => [
          name,
          { ...endpoint.fields[name], type: "string", format: "duration" },
        ]);
        const fields = { ...endpoint.fields, ...Object.fromEntries(durations) };
        const only = ["description", ...LIFETIMES, ...ofLogins, ...AUDIT, ...HEADERS];
        return <ObjectForm endpoint={{ ...endpoint, fields }} path={path} only={only} />;
      }}
    </Loaded>
  );
}

/** Names the limit on a CA's lifetime before the CA is made. The server only warns afterwards. */
export function AuthorityLifetime({ mountPath }: { readonly mountPath: string }): ReactNode {
  const path = `sys/mounts/${mountPath}tune`;
  const { data } = useRead<{ max_lease_ttl: number }>(path, { enabled: useRules().may(path, "read") });
  if (data === undefined) return <Notice>A ttl above the mount's max_lease_ttl is cut to it.</Notice>;
  return (
    <Notice>
      <p>
        A ttl above the mount's maximum of {durationText(data.max_lease_ttl)} is cut to it. For a CA that lasts longer,
        first raise the maximum under <Link href={`/engines/${encodePath(mountPath)}tune`}>Tuning</Link>.
      </p>
    </Notice>
  );
}
