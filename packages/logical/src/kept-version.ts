/** What an engine knows of the versions that it keeps, for the log of changes. */
import type { LoggedSecret, LoggedVersions } from "./change-log.ts";
import type { WalkedStorage } from "./decoded-folder.ts";
import type { Mounted, RequestContext } from "./request.ts";
import type { RowReader } from "./storage.ts";

/** A version as the change that has made it. */
export interface KeptVersion extends LoggedSecret {
  readonly versions: LoggedVersions;
  readonly client: RequestContext["client"];
}

export interface VersionSurvey {
  readonly storage: WalkedStorage;
  /** Empty, or with a slash at the end. */
  readonly folder: string;
  /** Returns the earliest time that is still of interest. It rises during the survey. */
  sinceMs(): number;
  readonly beforeMs: number;
  /** Receives the times of a secret's versions between those two. */
  add(name: string, version: number, createdMs: number): void;
}

/** The hooks check no right. */
export interface ChangeLogHooks {
  /** Begins the paths below the mount whose readers see the changes of a secret. */
  readonly shownAt: string;
  /** Absent if the engine keeps no versions. */
  readonly versions?: {
    /** Reads the metadata of each secret below a folder. */
    survey(survey: VersionSurvey): Promise<void>;
    /** Returns the numbers of a secret's versions with the times of their creation. */
    timesOf(storage: RowReader, name: string): ReadonlyMap<number, number>;
    /** Returns undefined unless the version is kept, and was a change of this secret. */
    describe(context: Mounted & Pick<RequestContext, "nowMs">, name: string, version: number): KeptVersion | undefined;
    /** Returns the JSON of a version whose data is still stored. */
    dataOf(
      context: Mounted & Pick<RequestContext, "nowMs">,
      name: string,
      version: number,
    ): { readonly json: Uint8Array; readonly isDeleted: boolean } | undefined;
    /** Begins the path that undeletes a version. */
    readonly undeletedAt: string;
  };
}
