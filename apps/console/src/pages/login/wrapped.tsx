/** A wrapping token that was pasted in place of a login's token. */

import type { ReactNode } from "react";
import { isObject, type Json } from "../../api/json.ts";
import { useOnce } from "../../api/queries.ts";
import { request } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { Facts } from "../../components/layout.tsx";
import { OneTimeResult } from "../../components/one-time-result.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";
import { begin } from "../../session/lifetime.ts";
import { ANONYMOUS, type Wrapping } from "./methods.ts";

export default function Wrapped({ wrapping, onClose }: { wrapping: Wrapping; onClose: () => void }): ReactNode {
  const { token, creation_path: path, creation_time: time, creation_ttl: seconds } = wrapping;
  const unwrapping = useOnce({
    mutationFn: () =>
      request<Json>({ operation: "update", path: "sys/wrapping/unwrap", body: { token }, exact: true, ...ANONYMOUS }),
  });
  const login = useOnce({ mutationFn: (inner: string) => begin(inner) });
  if (unwrapping.isSuccess) {
    const auth = isObject(unwrapping.data) ? unwrapping.data["auth"] : undefined;
    const inner = isObject(auth) ? auth["client_token"] : undefined;
    return (
      <>
        <OneTimeResult response={unwrapping.data} />
        <Failure error={login.error} />
        {typeof inner === "string" && (
          <Button look="primary" busy={login.isPending} onClick={() => login.mutate(inner)}>
            Log in with this token
          </Button>
        )}
        <Button onClick={onClose}>Close</Button>
      </>
    );
  }
  return (
    <>
      <Notice>
        This is a wrapping token, and it is still unused. It holds one response, which can be unwrapped once.
      </Notice>
      <Facts
        facts={{
          "Response of": <code>{path}</code>,
          Wrapped: <Ago time={time} />,
          Expires: <Ago time={new Date(Date.parse(time) + seconds * 1000).toISOString()} />,
        }}
      />
      <p className="muted">If you expected another path, leave it and tell the sender.</p>
      <Failure error={unwrapping.error} />
      <Button look="primary" busy={unwrapping.isPending} onClick={() => unwrapping.mutate()}>
        Unwrap
      </Button>
      <Button onClick={onClose}>Leave it wrapped</Button>
    </>
  );
}
