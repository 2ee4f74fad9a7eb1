/** The ceremony room. Most of its visitors are custodians, who have a key share and no login. */
import type { ReactNode } from "react";
import { Redirect } from "wouter";
import { useSealStatus } from "../../api/node.ts";
import { Loading } from "../../components/states.tsx";
import type { SectionProps } from "../section-props.ts";
import { Drill } from "./drill.tsx";
import { Handout } from "./handout.tsx";
import { Initialize } from "./initialize.tsx";
import { useKept } from "./kept.ts";
import { Lobby } from "./lobby.tsx";
import { Missing, Room } from "./room.tsx";
import { StartRekey } from "./start-rekey.tsx";
import { StartRootToken } from "./start-root-token.tsx";
import { Unseal } from "./unseal.tsx";
import "./ceremony.css";

const ID = /^[0-9a-f-]{36}$/;

export default function CeremonyPage({ path }: SectionProps): ReactNode {
  const status = useSealStatus().data;
  const { newShares } = useKept();
  if (newShares !== undefined) return <Handout {...newShares} />;
  if (status === undefined) return <Loading />;
  // The status may report the initialization before its response arrives, so the form's request outlives the form.
  if (!status.initialized) return <Initialize status={status} />;
  if (ID.test(path)) return <Room key={path} id={path} />;
  if (path === "unseal") return <Unseal status={status} />;
  if (status.sealed) return path === "" ? <Redirect to="/ceremony/unseal" replace /> : <Lobby status={status} />;
  if (path === "rekey") return <StartRekey status={status} />;
  if (path === "generate-root") return <StartRootToken status={status} />;
  if (path === "drill") return <Drill />;
  return path === "" ? <Lobby status={status} /> : <Missing />;
}
