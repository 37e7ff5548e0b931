import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger } from "../../lib/log/index.ts";
import { confirmationMsMax, createConfirmationWait } from "./confirmation-wait.ts";
import type { LocalCheck, LocalService } from "./local-agent.ts";

function holdContainers(count: number) {
	const clock = new FakeClock();
	const checks = new Map<string, LocalCheck>();
	const critical: string[] = [];
	let notify = () => {};
	const table = {
		checks,
		setCheck: (check: LocalCheck) => checks.set(check.current.checkId, check),
		onChange(listener: () => void) {
			notify = listener;
			return () => {};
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
	return { clock, wait, confirm, critical };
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
