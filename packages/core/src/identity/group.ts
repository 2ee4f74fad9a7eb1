/** A group of entities and other groups. Its policies apply to all direct and indirect members. */
import type { Alias } from "./entity.ts";

export interface Group {
  readonly id: string;
  readonly name: string;
  /** `external`: the logins of an auth method decide about the members. */
  readonly type: "internal" | "external";
  readonly metadata: Readonly<Record<string, string>>;
  /** The names of the policies, in canonical form. */
  readonly policies: readonly string[];
  readonly memberGroupIds: readonly string[];
  /** The groups that it is a member of. */
  readonly parentIds: readonly string[];
  /** The name of an external group in an auth method. */
  readonly alias?: GroupAlias;
  /** Set if entities may ask for a membership with an end. */
  readonly access?: GroupAccess | undefined;
  /** The number of changes by operators. */
  readonly modifyIndex: number;
  /** The time of creation, in log time, like all times here. */
  readonly creationTimeMs: number;
  readonly lastUpdateTimeMs: number;
}

export interface GroupAccess {
  readonly approverGroupIds: readonly string[];
  readonly approvals: number;
  readonly maxTtlSeconds: number;
}

export type GroupAlias = Pick<Alias, "id" | "name" | "mountAccessor" | "creationTimeMs" | "lastUpdateTimeMs">;
