import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger } from "../../lib/log/index.ts";
import { confirmationMsMax, createConfirmationWait } from "./confirmation-wait.ts";
import type { LocalCheck, LocalService } from "./local-agent.ts";

function holdContainers(count: number) {
	const clock = new FakeClock();
	const checks = new Map<string, LocalCheck>();
	const critical: string[] = [];
	const unwatched = () => {};
	let notify = unwatched;
	const table = {
		checks,
		setCheck: (check: LocalCheck) => checks.set(check.current.checkId, check),
		onChange(listener: () => void) {
			notify = listener;
			return () => {
				notify = unwatched;
			};
		},
	};

	const wait = createConfirmationWait({
		table: table as never,
		health: { serviceChanged: (id) => void critical.push(id) },
		clock,
		logger: createLogger({ level: "error", clock, write: () => {} }),
	});
	const services = Array.from({ length: count }, (_, at) => ({ content: { id: `c${at}`, service: "web" } }));
	wait.hold(services as unknown as LocalService[]);
	wait.startTimer();

	const confirm = (at: number) => {
		checks.delete(`_unconfirmed:c${at}`);
		notify();
	};
	return { clock, wait, confirm, critical, isWatching: () => notify !== unwatched };
}

it.each([
	["in order", [0, 1, 2, 3]],
	["from the end", [3, 2, 1, 0]],
])("waits for a slow registrator that confirms the containers %s", async (_, order) => {
	const { clock, wait, confirm, critical } = holdContainers(4);
	for (const at of order) {
		clock.advance(confirmationMsMax - 1_000);
		expect(wait.isHeld(`c${at}`)).toBe(true);
		confirm(at);
	}

	await wait.untilReleased();
	clock.advance(10 * confirmationMsMax);
	expect(critical).toEqual([]);
});

it("gives up on the remaining containers when the confirmations have stopped", () => {
	const { clock, confirm, critical } = holdContainers(3);
	clock.advance(5_000);
	confirm(1);

	clock.advance(confirmationMsMax);
	expect(critical).toEqual([]);
	clock.advance(1_000);
	expect(critical).toEqual(["c0", "c2"]);
});

it("gives up at the limit if nothing is confirmed, and then holds nothing", () => {
	const { clock, wait, critical } = holdContainers(1);
	clock.advance(confirmationMsMax - 1);
	expect([wait.isHeld("c0"), wait.isHeld("other"), critical]).toEqual([true, false, []]);

	clock.advance(1);
	expect([wait.isHeld("c0"), critical]).toEqual([false, ["c0"]]);
});

it("does not make a container critical that was confirmed out of order", () => {
	const { clock, wait, confirm, critical } = holdContainers(2);
	confirm(1);
	expect([wait.isHeld("c0"), wait.isHeld("c1")]).toEqual([true, false]);

	clock.advance(2 * confirmationMsMax);
	expect(critical).toEqual(["c0"]);
});

it.each([
	["without containers", 0, false],
	["after it was closed", 1, true],
])("leaves no timer or listener %s", async (_, count, closes) => {
	const { clock, wait, isWatching } = holdContainers(count);
	wait.startTimer();
	if (closes) wait.close();

	expect([clock.pendingCount, isWatching()]).toEqual([0, false]);
	await wait.untilReleased();
});
