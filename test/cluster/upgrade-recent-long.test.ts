import { describe } from "vitest";
import { releases } from "./previous-build.ts";
import { testUpgradeFrom } from "./upgrade.ts";

// Tests the upgrades from the fourth release and all later ones.

describe.each(Object.entries(releases).slice(3))("a cluster of %s", (_version, commit) => testUpgradeFrom(commit));
