import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { Problem } from "../../protocol/api/index.ts";
import { parseReceivers } from "../../status/notifications/receivers.ts";
import type { AgentContext } from "./agent-context.ts";
import { startNotifying } from "./notify.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";

const down: Problem = {
	Code: "service-down",
	Severity: "failure",
	Subject: { Kind: "service", Name: "shop" },
	Since: "",
	Text: "shop is down",
};
const tags: string[] = [];
const pool = { setTag: (_: string, value: string) => tags.push(value) };
const datacenter = {
	pool,
	server: { engine: {}, unguardedEndpoints: () => ({}) },
	members: () => [],
} as unknown as OwnDatacenter;

it("the next agent sends a message that no receiver has accepted, and no other one", async () => {
	const dataDir = mkdtempSync(join(tmpdir(), "disco-notify-"));
	const failures = new Map<string, string>();
	const received: string[] = [];
	const receiver = createServer((request, response) => {
		const status = request.url === "/away" ? 503 : 200;
		void text(request).then((body) => {
			received.push(`${status} ${body}`);
			response.writeHead(status).end();
		});
	});
	await once(receiver.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => {
		receiver.close();
		rmSync(dataDir, { recursive: true });
	});

	/** Runs an agent with these problems until a condition is met. */
	async function run(topic: string, Problems: readonly Problem[], isDone: () => boolean, prefix = "") {
		const notify = parseReceivers(
			`${prefix}ntfy+http://127.0.0.1:${(receiver.address() as AddressInfo).port}/${topic}`,
		);
		const clock = new FakeClock();
		const closers: AgentContext["opened"] = [];
		const context = {
			config: { notify, nodeName: "m1", dataDir },
			clock,
			activity: new Activity(clock),
			logger: silentLogger,
			opened: closers,
		};
		const status = { Status: "failure", Headline: "", Unchecked: [], Problems, Counts: {} } as const;
		await startNotifying(context as unknown as AgentContext, datacenter, async () => status, failures);
		await expect.poll(() => clock.advanceAsync(5_000).then(isDone), { interval: 5, timeout: 20_000 }).toBe(true);
		for (const close of closers) await close();
	}
	const accepted = () => received.filter((line) => line.startsWith("200"));

	await run("away", [down], () => tags.includes("failing"));
	expect([...failures.values()]).toEqual([expect.stringMatching(/did not reach URL 1 .* 503/)]);
	// A claim would keep the other servers from reporting the problem.
	expect(tags.filter((tag) => !/^failing$|\.\.$/.test(tag))).toEqual([]);

	await run("back", [down], () => existsSync(join(dataDir, "notified.json")));
	expect(failures.size).toBe(0);
	expect(tags.at(-1)).toMatch(/^.{4}\..{4}\.$/);

	await run("back", [], () => accepted().at(-1)?.includes("Ended") === true);
	expect(accepted()).toEqual(["200 Failure: shop is down\n  Next: disco status", "200 Ended: shop was down"]);

	// A warning that no receiver wants is settled without a message.
	const slow: Problem = { ...down, Code: "service-degraded", Severity: "warning", Text: "shop is degraded" };
	received.length = 0;
	await run("pager", [slow], () => /^.{4}\..{4}\./.test(tags.at(-1) ?? ""), "failures+");
	await run("pager", [slow, down], () => received.length > 0, "failures+");
	expect(received).toEqual(["200 Failure: shop is down\n  Next: disco status"]);
}, 60_000);
