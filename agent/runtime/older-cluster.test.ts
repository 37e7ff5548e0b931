import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { refuseOlderCluster } from "./older-cluster.ts";

const member = (build: string, role = "consul", status: "alive" | "failed" = "alive") => ({
	name: "s1",
	status,
	tags: { role, build: `1.14.4:${build}` },
});
type Members = readonly ReturnType<typeof member>[];

/** Lets an agent see one list of other members after another, a second apart, and returns its refusals. */
function refusals(...lists: readonly Members[]): readonly string[] {
	const [clock, reasons] = [new FakeClock(), [] as string[]];
	let others: Members = [];
	let notify = () => {};
	refuseOlderCluster({
		members: () => [member("0.11.0:disco"), ...others],
		onServersChanged: (listener) => {
			notify = listener;
		},
		onRefused: (reason) => reasons.push(reason),
		clock,
	});

	for (const list of lists) {
		for (const count of list.keys()) {
			others = list.slice(0, count + 1);
			notify();
		}
		clock.advance(1_000);
	}
	return reasons;
}

const [old, last] = [member("0.9.0:disco"), member("0.10.0:disco")];

it.each<[string, Members]>([
	["0.9.0", [old, old, member("0.10.0:disco", "node")]],
	["0.1.0", [member("disco")]],
])("refuses servers of %s, and names the release to go through", (_, members) => {
	expect(refusals([], members)).toEqual([expect.stringContaining("Upgrade every machine to 0.10.0 first")]);
});

it.each<[string, readonly Members[]]>([
	["the last release", [[last, last]]],
	["later releases", [[member("0.11.0:disco")]]],
	["Consul", [[member("dae670fe")]]],
	["an old client", [[member("0.9.0:disco", "node")]]],
	["an old server that has failed", [[member("0.9.0:disco", "consul", "failed")]]],
	["one old server that is listed first", [[old, last]]],
	["an old server that returns later, and is the only one left", [[last], [old]]],
])("accepts %s", (_, lists) => {
	expect(refusals(...lists)).toEqual([]);
});

it.each([
	["refuses old servers that it knows at its start", "", 1],
	["does not judge after it has stopped", "stop", 0],
	["does not judge servers that have left again", "leave", 0],
])("%s", (_, event, count) => {
	const [clock, reasons] = [new FakeClock(), [] as string[]];
	const members = [last, old];
	const onRefused = (reason: string) => reasons.push(reason);
	const stop = refuseOlderCluster({ members: () => members, onServersChanged() {}, onRefused, clock });

	if (event === "stop") stop();
	if (event === "leave") members.pop();
	clock.advance(1_000);
	expect(reasons).toEqual(Array.from({ length: count }, () => expect.stringContaining("its servers (s1)")));
});

it("waits for the first server, however long it knows only clients", () => {
	expect(refusals([member("0.10.0:disco", "node")], [old])).toHaveLength(1);
});
