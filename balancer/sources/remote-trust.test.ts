import { expect, it } from "vitest";
import { edgeStartVariable } from "../../protocol/edge-start.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import type { BalancerDependencies } from "../dependencies.ts";
import { RemoteTrust } from "./remote-trust.ts";

it.each([
	["resume", "settled", true],
	["resume", "other", false],
	["fresh", "settled", false],
	[undefined, "settled", false],
])("after the start %s with the file %s, saved addresses are trusted: %s", (start, file, expected) => {
	const dir = scratchDir({ [`run/${file}`]: "" });
	const dependencies: unknown = { environment: { [edgeStartVariable]: start } };

	expect(new RemoteTrust(dir.path(), dependencies as BalancerDependencies).isSettled).toBe(expected);
});
