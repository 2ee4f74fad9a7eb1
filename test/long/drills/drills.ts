import { ARCHIVE_DRILLS } from "./archive-drills.ts";
import { BACKUP_DRILLS } from "./backup-drills.ts";
import { CLOCK_DRILLS } from "./clock-drills.ts";
import { DISK_DRILLS } from "./disk-drills.ts";
import { DISTANCE_DRILLS } from "./distance-drills.ts";
import type { Drill } from "./drill.ts";
import { ENGINE_DRILLS } from "./engine-drills.ts";
import { MEMBER_DRILLS } from "./member-drills.ts";
import { MIGRATION_DRILLS } from "./migration-drills.ts";
import { MOVE_DRILLS } from "./move-drills.ts";
import { PLAN_DRILLS } from "./plan-drills.ts";
import { PLUGIN_DRILLS } from "./plugin-drills.ts";
import { SET_UP_DRILLS } from "./set-up-drills.ts";
import { SETTINGS_DRILLS } from "./settings-drills.ts";
import { SHARE_DRILLS } from "./share-drills.ts";

export const DRILLS: readonly Drill[] = [
  ...MEMBER_DRILLS,
  ...CLOCK_DRILLS,
  ...DISTANCE_DRILLS,
  ...DISK_DRILLS,
  ...ENGINE_DRILLS,
  ...PLUGIN_DRILLS,
  ...SETTINGS_DRILLS,
  ...SHARE_DRILLS,
  ...MOVE_DRILLS,
  ...SET_UP_DRILLS,
  ...BACKUP_DRILLS,
  ...ARCHIVE_DRILLS,
  ...PLAN_DRILLS,
  ...MIGRATION_DRILLS,
];
