import { expect, test } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { HostChange } from "../dns/host-records.ts";
import { RecordWriter } from "./writer.ts";

const host = "a.example.com";

/** Updates one host, whose zone has `existing` addresses. Returns what was written, and the problems' codes. */
async function update({
	name = host,
	addresses = ["192.0.2.1"],
	existing = [] as string[],
	adoptions = [] as string[],
	hasLock = true,
	hasZone = true,
}) {
	let ledger = { Owner: "", Names: [] as string[], Addresses: [], Known: [] };
	const steps: string[] = [];
	const records = existing.map((value) => ({ name, type: "A", value }));
	const provider = {
		findZone: async () => (hasZone ? {} : undefined),
		readHosts: async (_: unknown, names: string[]) => names.map((each) => ({ name: each, records, exists: true })),
		async changeHosts(_: unknown, changes: HostChange[]) {
			expect(ledger.Names).toEqual([name]);
			for (const { add, remove } of changes)
				steps.push(
					...remove.map(({ value }) => `-${value}`),
					...add.flatMap(({ type, value }) => (type === "A" ? `+${value}` : [])),
				);
		},
	};
	const coordinator = {
		updateLedger: async (change: (before: object) => object) => (ledger = { ...ledger, ...change(ledger) }),
		confirm: () => (hasLock ? Promise.resolve() : Promise.reject(new Error("the lock is lost"))),
		endAdoption: async () => steps.push("adopted"),
	};

	const context = {
		clock: new FakeClock(),
		random: fakeRandom(1),
		log: silentLogger,
		signal: new AbortController().signal,
	};
	const writer = new RecordWriter({ provider, coordinator, domains: ["example.com"], ...context } as never);
	await writer
		.update({ names: new Map([[name, "addresses"]]), addresses, adoptions } as never, ledger as never)
		.catch((error: Error) => steps.push(error.message));
	return [...steps, ...writer.problems().map(({ Code }) => Code)];
}

test.each([
	["a new host", {}, ["+192.0.2.1"]],
	["while no machine is healthy", { addresses: [] }, []],
	["a host outside the managed domains", { name: "a.example.org" }, []],
	["someone else's record", { existing: ["198.51.100.1"] }, ["dns-record-foreign"]],
	["an adopted record", { existing: ["198.51.100.1"], adoptions: [host] }, ["-198.51.100.1", "+192.0.2.1", "adopted"]],
	["an adoption that fails", { adoptions: [host], hasZone: false }, ["dns-records-failed"]],
	["after the lock is lost", { hasLock: false }, ["the lock is lost"]],
])("%s", async (_, given, expected) => {
	expect(await update(given)).toEqual(expected);
});
