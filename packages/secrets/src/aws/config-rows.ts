/** The stored connection to AWS. */
import { type AwsConnection, DEFAULT_CONNECTION } from "@strongroom/cloud/aws";
import { type RowReader, SingleRow } from "@strongroom/logical";
import { RetiredSettings } from "../common/retired-settings.ts";

/** `config/root`. */
export interface RootRow {
  readonly connection: AwsConnection;
  /** "" for the default. */
  readonly usernameTemplate: string;
}

export const ROOT: SingleRow<RootRow> = new SingleRow({ path: "config/root", format: 1 });

export const DEFAULT_ROOT: RootRow = { connection: DEFAULT_CONNECTION, usernameTemplate: "" };

export function storedConnection(storage: RowReader): AwsConnection {
  return (ROOT.read(storage) ?? DEFAULT_ROOT).connection;
}

/** Another key may be that of another account, which does not have the users. */
export const RETIRED: RetiredSettings<AwsConnection> = new RetiredSettings<AwsConnection>({
  read: storedConnection,
  serverOf: ({ accessKey, iamEndpoint }) => `${accessKey}@${iamEndpoint}`,
});
