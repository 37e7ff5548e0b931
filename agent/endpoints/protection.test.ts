import { expect, it } from "vitest";
import type { Steps } from "../../lib/async/steps.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import type { InstanceRecord } from "../state/index.ts";
import { createProtection, hasProtectedInstances, type ProtectedService } from "./protection.ts";

type Status = "passing" | "warning" | "critical";

/** Creates a service whose instances have one check each. `set` changes their statuses, which the next read sees. */
function serviceWith(share: number, ...statuses: readonly Status[]) {
	const clock = new FakeClock();
	const changes: ProtectedService[] = [];
	let onServiceChange: ((name: string) => void) | undefined;
	let instances: readonly InstanceRecord[] = [];
	let ageMs = 0;
	let least = share;

	const protection = createProtection({
		store: {
			serviceInstances: () => answerWith(instances),
			services: () => answerWith([["Web", []] as const]),
			lastChangedMs: () => clock.nowMs() - ageMs,
			onServiceChange: (listener) => {
				onServiceChange = listener;
			},
			observe: () => undefined,
		},
		clock,
		threshold: () => least,
		onChange: (change) => void changes.push(change),
	});

	const set = async (...next: readonly (Status | "maintenance" | "unconfirmed" | "gone")[]) => {
		instances = next.flatMap((status, at) => {
			if (status === "gone") return [];
			const checkId =
				status === "maintenance" ? "_node_maintenance" : status === "unconfirmed" ? "_unconfirmed:web" : "alive";
			const check = { checkId, status: checkId === "alive" ? status : "critical", output: "refused" };
			return [{ node: { node: `n${at}` }, service: { id: "web" }, checks: [check] } as unknown as InstanceRecord];
		});
		onServiceChange?.("web");
		await clock.advanceAsync(1);
	};

	const shownStatuses = () =>
		protection
			.apply("Web", instances)
			.map(({ checks: [check] }) => check?.status)
			.join(" ");

	return {
		clock,
		changes,
		protection,
		set,
		shownStatuses,
		instances: () => instances,
		start: () => set(...statuses),
		setAgeMs: (next: number) => {
			ageMs = next;
		},
		setShare: (next: number) => {
			least = next;
		},
	};
}

it("keeps the last healthy instances while most fail within a minute, and ends when enough are healthy", async () => {
	const { set, shownStatuses, changes, clock, protection, instances, start } = serviceWith(
		0.3,
		..."pppppcp".split("").map(status),
	);
	await start();
	await set(...["p", "p", "p", "c", "c", "c", "c"].map(status));

	expect(shownStatuses()).toBe("passing passing passing critical critical critical critical");
	await clock.advanceAsync(20_000);
	await set(...["c", "c", "c", "c", "c", "c", "w"].map(status));

	// The sixth instance had failed before.
	expect(shownStatuses()).toBe("passing passing passing passing passing critical warning");
	expect(hasProtectedInstances(protection.apply("web", instances()))).toBe(true);
	expect(protection.apply("web", instances())).toBe(protection.apply("web", instances()));

	await clock.advanceAsync(3_600_000);
	expect(shownStatuses()).toBe("passing passing passing passing passing critical warning");
	await set(...["p", "c", "c", "c", "c", "c", "w"].map(status));
	expect(shownStatuses()).toBe("passing critical critical critical critical critical warning");
	expect(changes).toEqual([
		{ service: "web", instances: 5 },
		{ service: "web", instances: 0 },
	]);
});

it.each([
	["fail one after the other", 120_000, ["ppp", "cpp", "ccp", "ccc"], "critical critical critical"],
	["are only two", 0, ["pp", "cc"], "critical critical"],
	["are in maintenance", 0, ["pppp", "mmmp", "mmmp"], "critical critical critical passing"],
	["wait for their registrator", 0, ["pppp", "uuup"], "critical critical critical passing"],
	["were removed", 0, ["pppp", "gggp"], "passing"],
] as const)("shows the real state if instances %s", async (_, pauseMs, steps, wanted) => {
	const { set, shownStatuses, clock, changes } = serviceWith(0.3);
	for (const step of steps) {
		await set(...step.split("").map(status));
		await clock.advanceAsync(pauseMs);
	}
	expect(shownStatuses()).toBe(wanted);
	expect(changes).toEqual([]);
});

it("shows the real state after old changes, which a server applies again when it starts", async () => {
	const { set, shownStatuses, setAgeMs } = serviceWith(0.3);
	setAgeMs(3_600_000);
	for (const step of ["pppp", "cccp", "cccc"]) await set(...step.split("").map(status));
	expect(shownStatuses()).toBe("critical critical critical critical");
});

it("follows a new value of `protect` although no instance changes", async () => {
	const { set, shownStatuses, setShare, changes } = serviceWith(0.3);
	for (const step of ["pppp", "cccc"]) await set(...step.split("").map(status));
	expect(shownStatuses()).toBe("passing passing passing passing");
	setShare(0);
	expect(shownStatuses()).toBe("critical critical critical critical");
	expect(changes.at(-1)).toEqual({ service: "web", instances: 0 });
});

function status(letter: string) {
	const names = { p: "passing", w: "warning", c: "critical", m: "maintenance", u: "unconfirmed", g: "gone" } as const;
	return names[letter as keyof typeof names] as Status;
}

function* answerWith<Value>(value: Value): Steps<{ readonly index: number; readonly value: Value }> {
	yield;
	return { index: 1, value };
}
