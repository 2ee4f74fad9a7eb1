/** The data that a release stores, to be frozen or upgraded. A release that adds a kind of rows adds a writer here. */
import { storeAccessData } from "./access-data.ts";
import { storeBackupData } from "./backup-data.ts";
import { storeBridgeData } from "./bridge-data.ts";
import { storeChangeData } from "./change-data.ts";
import { storeCloudData } from "./cloud-data.ts";
import { storeDefaultData } from "./default-data.ts";
import { storeDeliveryData } from "./delivery-data.ts";
import { storeEngineData } from "./engine-data.ts";
import { storeHistoryData } from "./history-data.ts";
import { storeIdentityData } from "./identity-data.ts";
import { storeMoveData } from "./move-data.ts";
import { storeOperationData } from "./operation-data.ts";
import { storeOriginData } from "./origin-data.ts";
import { storeProtectionData } from "./protection-data.ts";
import { storeRotationData } from "./rotation-data.ts";
import { storeSampleData } from "./sample-data.ts";
import { storeSettingsData } from "./settings-data.ts";
import { storeSharingData } from "./sharing-data.ts";
import { storeStaffData } from "./staff-data.ts";
import { storeTenantData } from "./tenant-data.ts";
import { storeTokenData } from "./token-data.ts";
import { storeTrashData } from "./trash-data.ts";
import type { Writer } from "./writer.ts";

/** Each writer, with the first cluster version that has its rows. */
const WRITERS: readonly (readonly [number, (writer: Writer, clusterVersion: number) => Promise<void>])[] = [
  [6, storeEngineData],
  [6, storeIdentityData],
  [6, storeTenantData],
  [6, storeSampleData],
  [8, storeRotationData],
  [8, storeBackupData],
  [9, storeAccessData],
  [9, storeDeliveryData],
  [9, storeCloudData],
  [9, storeBridgeData],
  [10, storeOriginData],
  [10, storeSharingData],
  [10, storeSettingsData],
  [11, storeOperationData],
  [12, storeChangeData],
  [13, storeTrashData],
  [13, storeProtectionData],
  [13, storeHistoryData],
  [13, storeTokenData],
  [13, storeStaffData],
  [13, storeDefaultData],
  [13, storeMoveData],
];

/** Stores what a release has beyond `storeBasicData`, which must have run. */
export async function storeOtherData(writer: Writer, clusterVersion: number): Promise<void> {
  for (const [since, store] of WRITERS) {
    if (since <= clusterVersion) await store(writer, clusterVersion);
  }
}
