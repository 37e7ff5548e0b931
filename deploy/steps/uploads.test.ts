import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { noCounts } from "../../protocol/traffic/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import { isUploading } from "./uploads.ts";

it.each([
	["three uploads grow", [3, 3], [90_000, 180_000], true],
	["one of four uploads ends", [4, 3, 3], [900_000, 700_000, 800_000], true],
	["complete uploads get no response", [3, 3, 3, 3], [90_000, 90_000, 90_000, 90_000], false],
	["large forms pile up", [3, 4, 5, 6], [90_000, 120_000, 150_000, 180_000], false],
	["small requests hang, which must not delay the rollback", [100], [30_000], false],
	["the balancer does not report the bytes", [3], [], false],
])("%s", async (_, requests, bytes, expected) => {
	const traffic = async () => {
		const Open = requests.shift();
		if (Open === undefined) throw new Error("one reading too many");

		const cancelled = 1_000;
		const Instances = [{ Counts: { ...noCounts, Open, Requests: cancelled + Open }, UploadedBytes: bytes.shift() }];
		return { Balancers: [{ Routes: [{ Instances }] }] };
	};
	const context = { clock: new FakeClock(), signal: new AbortController().signal };

	const result = isUploading({ traffic } as unknown as DeployAgent, [], () => true, context);
	await context.clock.advanceAsync(5_000);
	expect(await result).toBe(expected);
});
