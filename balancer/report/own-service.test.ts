import { expect, it, onTestFinished } from "vitest";
import { type Client, HttpStatusError } from "../../client/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger } from "../../lib/log/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { createSelfRegistration } from "./own-service.ts";

it.each([
	[403, 1],
	[500, 3],
])("three registrations that fail with %d are logged %d times, and the fourth succeeds", async (status, warnings) => {
	const clock = new FakeClock();
	const lines: string[] = [];
	const log = createLogger({ level: "warn", clock, write: (line) => void lines.push(line) });
	const stop = new AbortController();
	onTestFinished(() => stop.abort());

	let attempts = 0;
	const registerService = async () => {
		if (++attempts <= 3) throw new HttpStatusError(status, "refused", "refused");
	};
	const client: unknown = { agent: { registerService } };
	const config: unknown = { file: scratchDir({ cfg: "" }).path("cfg"), bind: ["127.0.0.1"], httpPort: 80 };

	const dependencies = { client: client as Client, clock, log, signal: stop.signal };
	createSelfRegistration(config as Parameters<typeof createSelfRegistration>[0], dependencies)();
	for (let minute = 0; minute < 10; minute++) await clock.advanceAsync(60_000);

	expect([attempts, lines.length]).toEqual([4, warnings]);
	expect(lines.join().includes("NAME.haproxy.service.consul")).toBe(status === 403);
});
