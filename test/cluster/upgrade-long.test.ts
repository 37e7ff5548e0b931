import { describe } from "vitest";
import { releases } from "./previous-build.ts";
import { testUpgradeFrom } from "./upgrade.ts";

// Tests the upgrades from the second and the third release.

describe.each(Object.entries(releases).slice(1, 3))("a cluster of %s", (_version, commit) => testUpgradeFrom(commit));
