import { describe } from "vitest";
import { releases } from "./previous-build.ts";
import { testUpgradeFrom } from "./upgrade.ts";

// Tests the upgrade from the first release. former-data.test.ts tests its data directories without building it.

describe.each(Object.entries(releases).slice(0, 1))("a cluster of %s", (_version, commit) => testUpgradeFrom(commit));
