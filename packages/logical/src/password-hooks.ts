/**
 * The part of an auth method that stores passwords in invitations and in the change of one's own password. Both also need the
 * identity store, so the server has their routes (ADR 88).
 */
import type { JsonNode } from "@strongroom/json";
import type { PasswordHasher, PrepareContext } from "./prepare.ts";
import type { LogicalRequest, MountInfo, RequestContext } from "./request.ts";
import type { LogicalResponse } from "./response.ts";
import type { LogicalStorage, RowReader } from "./storage.ts";

interface PasswordChange {
  readonly name: string;
  readonly oldPassword: JsonNode | undefined;
  readonly newPassword: JsonNode | undefined;
}

export interface PasswordHooks {
  /** Returns the stored form of a name. Throws `LogicalError` if no user can have it. */
  nameOf(given: string): string;
  /** A user is `invited` from `addInvited` until it gets a password in any way. */
  stateOf(storage: RowReader, name: string): "absent" | "invited" | "taken";
  /** Creates a user that cannot log in yet. */
  addInvited(storage: LogicalStorage, name: string): void;
  remove(storage: LogicalStorage, name: string): void;
  /** Hashes a password that its user has chosen. Throws `LogicalError` if it is missing or too short. */
  hashChosen(kdf: PasswordHasher, password: JsonNode | undefined): Promise<string>;
  /** Gives an existing user a result of `hashChosen`. */
  setHash(storage: LogicalStorage, name: string, hash: string): void;
  /** Returns the reason why the mount's users cannot change their passwords, or undefined if they can. */
  whyUnchangeable(mount: MountInfo): string | undefined;
  prepareChange(context: PrepareContext, request: LogicalRequest, change: PasswordChange): Promise<unknown>;
  /** Gets the result of `prepareChange` as `context.prepared`. The response is `empty` if the password has changed. */
  change(context: RequestContext, name: string): LogicalResponse;
}
