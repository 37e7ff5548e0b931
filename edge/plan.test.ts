import { expect, test } from "vitest";
import { type EdgeMode, edgePlan, keepsAddress } from "./plan.ts";

const docker = {
	docker0: [{ address: "172.17.0.1" }],
	"br-0123456789ab": [{ address: "172.18.0.1" }],
	eth0: [{ address: "203.0.113.9" }],
};
const interfaces = { ...docker, eth1: [{ address: "10.0.0.1" }] };
const plan = (line: string, previous?: EdgeMode) => edgePlan(line.split(" ").filter(Boolean), previous, interfaces);

test.each<[string, EdgeMode | undefined, string]>([
	["", undefined, "cluster init -balancers -bind=127.0.0.1"],
	["init -node=a", "single", "cluster init -balancers -bind=10.0.0.1 -node=a"],
	["", "init", "cluster init -balancers -bind=10.0.0.1"],
	["init", "join", "cluster join -bind=10.0.0.1"],
	["join disco-join-1-x -advertise 10.0.0.9", undefined, "cluster join -advertise 10.0.0.9"],
	["disco cluster join disco-join-1-x", undefined, "cluster join -bind=10.0.0.1"],
])("disco-edge %s with the data of %s", (line, previous, wanted) => {
	const { agentArgs, joinToken } = plan(line, previous);
	expect(agentArgs.join(" ")).toBe(wanted);
	expect(joinToken).toBe(/disco-join\S+/.exec(line)?.[0]);
});

test("refuses what would cut a machine off, or expose it", () => {
	expect(() => plan("join disco-join-1-x", "single")).toThrow("join with an empty volume");
	expect(() => plan("disco-join-1-x")).toThrow(/^put join before the token$/);
	expect(() => plan("int")).toThrow('unknown command "int"; expected init or join');
});

test("uses the only public address of a machine without a private one", () => {
	const bind = (addresses: string, last?: string) => {
		const eth0 = `127.0.0.1 fe80::1 ${addresses}`.split(" ").map((address) => ({ address }));
		return edgePlan(["init"], undefined, { ...docker, eth0 }, last).agentArgs.at(-1);
	};
	expect(bind("2001:db8::9 203.0.113.9")).toBe("-bind=203.0.113.9");
	expect(bind("2001:db8::9")).toBe("-bind=2001:db8::9");
	expect(bind("10.0.0.1 203.0.113.9", "203.0.113.9")).toBe("-bind=203.0.113.9");
	expect(() => bind("203.0.113.9", "10.0.0.1")).toThrow("has used 10.0.0.1 before");
	for (const unclear of ["", "203.0.113.9 203.0.113.10", "203.0.113.9 100.64.0.1"])
		expect(() => bind(unclear)).toThrow("add -bind=ADDRESS");
});

test("a member keeps its address when another private one comes first", () => {
	const bind = (last: string) =>
		edgePlan([], "init", { lo: [{ address: "127.0.0.1" }], wg0: [{ address: "10.8.0.1" }], ...interfaces }, last);
	expect(["10.0.0.1", "10.0.0.7", "127.0.0.1"].map((last) => bind(last).agentArgs.at(-1))).toEqual([
		"-bind=10.0.0.1",
		"-bind=10.8.0.1",
		"-bind=10.8.0.1",
	]);
});

test("knows its last address without the agent, also behind NAT", () => {
	const keeps = (last: string, line: string) => keepsAddress(last, line.split(" "), interfaces);
	expect(keeps("10.0.0.1", "-bind=10.0.0.1")).toBe(true);
	for (const line of ["-advertise=198.51.100.7", "-bind=10.0.0.1 --advertise 198.51.100.7"])
		expect(keeps("198.51.100.7", line)).toBe(true);
	for (const line of ["-bind=10.0.0.1", "-advertise=198.51.100.8", "-advertise-wan=198.51.100.7"])
		expect(keeps("198.51.100.7", line)).toBe(false);
});

test("prefers the private network to an anchor address on the public interface", () => {
	const eth0 = [{ address: "203.0.113.9" }, { address: "10.19.0.5" }];
	expect(edgePlan(["init"], undefined, { ...interfaces, eth0 }).agentArgs.at(-1)).toBe("-bind=10.0.0.1");

	const dualStack = [{ address: "192.168.1.2" }, { address: "2001:db8::9" }];
	expect(edgePlan(["init"], undefined, { ...interfaces, eth0: dualStack }).agentArgs.at(-1)).toBe("-bind=192.168.1.2");
});

const usage = (fact: string) => expect.objectContaining({ code: "USAGE", message: expect.stringContaining(fact) });

test.each<[string, EdgeMode | undefined, EdgeMode]>([
	["", undefined, "single"],
	["-node=a", "single", "single"],
	["", "init", "init"],
	["", "join", "join"],
	["cluster init", undefined, "init"],
	["disco init", "single", "init"],
	["init", "join", "join"],
	["join", undefined, "join"],
	["join", "join", "join"],
])("disco-edge %s turns a volume of the mode %s into %s", (line, previous, mode) => {
	expect(plan(line, previous).mode).toBe(mode);
});

test.each(["single", "init"] as const)("a volume of the mode %s cannot join another cluster", (previous) => {
	expect(() => plan("join disco-join-1-x", previous)).toThrow(usage("empty volume"));
});

test.each(["-node=a", "-advertise-wan=192.0.2.1", "-serf-lan-bind=10.0.0.1", "-bind-x"])(
	"a single machine stays on loopback with %s",
	(option) => {
		expect(plan(option).agentArgs.slice(3)).toEqual(["-bind=127.0.0.1", option]);
	},
);

test.each(["-bind=10.0.0.9", "--bind 10.0.0.9", "-node=a -advertise=10.0.0.9"])("adds no address to %s", (options) => {
	expect(plan(`init ${options}`).agentArgs.slice(3).join(" ")).toBe(options);
});

function bindAmong(addresses: readonly string[], last?: string) {
	const eth0 = addresses.map((address) => ({ address }));
	return edgePlan(["init"], undefined, { eth0 }, last).agentArgs.at(-1);
}

test.each([
	[["169.254.0.7", "203.0.113.9"], undefined, "203.0.113.9"],
	[["203.0.113.9"], "203.0.113.8", "203.0.113.9"],
	[["203.127.0.9", "2001:db8::9"], undefined, "203.127.0.9"],
])("among %j, after %s, the cluster uses %s", (addresses, last, expected) => {
	expect(bindAmong(addresses, last)).toBe(`-bind=${expected}`);
});

test.each([
	[["100.64.0.1"], "could use 100.64.0.1;"],
	[["2001:db8::8", "2001:db8::9"], "could use 2001:db8::8 or 2001:db8::9;"],
	[["127.0.0.1", "fe80::1"], "no public one"],
])("asks the user to choose among %j", (addresses, fact) => {
	expect(() => bindAmong(addresses)).toThrow(usage(fact));
});

test("finds its last address among several on an interface", () => {
	expect(keepsAddress("10.0.0.1", [], { eth0: [{ address: "fe80::1" }, { address: "10.0.0.1" }] })).toBe(true);
});
