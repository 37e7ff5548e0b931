import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { parseContainer } from "../docker/container.ts";
import type { WantedService } from "../mapping/registration.ts";
import { fakeDocker } from "../testing/fake-docker.ts";
import { type HostNetwork, parseForwardingTable } from "./host-network.ts";
import { OutageGuard } from "./outage-guard.ts";

/** A fake machine whose containers use their names as IP addresses and, as with old engines, as MAC addresses. */
function machine() {
	const [clock, daemon, stop] = [new FakeClock(), fakeDocker(), new AbortController()];
	onTestFinished(() => stop.abort());
	const interfaces = new Map<string, string>();
	const listeners = new Map<number, string[]>();
	const seen = new Set<string>();
	const silent = new Set<string>();
	const state = { reads: 0, isBroken: false };

	const network: HostNetwork = {
		isBridged: (address) => address !== "macvlan",
		interfaces() {
			if (state.isBroken) throw new Error("no sysfs");
			state.reads++;
			return new Set(interfaces.values());
		},
		interfacesByMac: () => new Map([...interfaces].filter(([mac]) => seen.has(mac))),
		async probe(addresses) {
			for (const address of addresses) if (!silent.has(address)) seen.add(address);
		},
		listeners: () => new Map(listeners),
	};
	const guard = new OutageGuard(daemon, { network, clock, logger: silentLogger, signal: stop.signal });
	const { docker } = guard;
	const lost: string[] = [];

	const inspect = (name: string, NetworkMode: string, address = "") => {
		const Networks = { bridge: { IPAddress: address, MacAddress: address } };
		return parseContainer({ Id: name, Name: name, HostConfig: { NetworkMode }, NetworkSettings: { Networks } });
	};
	const record = guard.wrapServiceSource(async () => ({ services: [{ port: 80 } as WantedService], warnings: [] }));

	return {
		interfaces,
		listeners,
		silent,
		state,
		lost,
		wait: () => clock.advanceAsync(10_000),
		async run(name: string, mode = "bridge") {
			daemon.start(name, { silent: true });
			if (mode === "bridge") interfaces.set(name, `veth-${name}`);
			const peer = mode.startsWith("container:") ? inspect("vpn", "bridge", "vpn") : undefined;
			await record(inspect(name, mode, mode === "bridge" ? name : ""), peer);
		},
		async connect() {
			const onEvent = ({ kind, containerId }: { kind: string; containerId: string }) =>
				void lost.push(`${kind} ${containerId}`);
			void docker.follow({ signal: stop.signal, onOpen() {}, onEvent });
			await docker.list({ ended: false });
		},
		async disconnect() {
			daemon.endStream();
			await clock.advanceAsync(1_000);
		},
	};
}

test("only a container whose interface ends is lost, also if its successor has the same MAC address", async () => {
	const host = machine();
	for (const name of ["shop", "blog"]) await host.run(name);
	await host.connect();
	await host.disconnect();

	host.interfaces.set("stranger", "veth-stranger");
	await host.wait();
	expect(host.lost).toEqual([]);

	host.interfaces.set("shop", "veth-admin");
	await host.wait();
	expect(host.lost).toEqual(["destroy shop"]);
});

test("a container is lost with the owner of its network", async () => {
	const host = machine();
	await host.run("vpn");
	await host.run("tenant", "container:vpn");
	await host.connect();
	await host.disconnect();

	host.interfaces.delete("vpn");
	await host.wait();
	expect(host.lost).toEqual(["destroy vpn", "destroy tenant"]);
});

test("a container that no bridge has seen is trusted only until another one starts", async () => {
	const host = machine();
	for (const name of ["shop", "macvlan"]) await host.run(name);
	host.silent.add("shop");
	await host.connect();
	await host.disconnect();
	await host.wait();
	expect(host.lost).toEqual([]);

	host.interfaces.set("stranger", "veth-stranger");
	await host.wait();
	expect(host.lost).toEqual(["destroy shop"]);
});

test("a container in the host's network is lost when another socket has its port", async () => {
	const host = machine();
	await host.run("shop", "host");
	host.listeners.set(80, ["1"]);
	await host.connect();
	await host.disconnect();

	host.listeners.set(80, ["1", "2"]);
	await host.wait();
	expect(host.lost).toEqual([]);

	host.listeners.set(80, ["3"]);
	await host.wait();
	expect(host.lost).toEqual(["destroy shop"]);
});

test("no container is trusted if the network cannot be read", async () => {
	const host = machine();
	await host.run("shop");
	await host.connect();
	host.state.isBroken = true;
	await host.disconnect();

	expect(host.lost).toEqual(["destroy shop"]);
});

test("it polls only during an outage", async () => {
	const host = machine();
	await host.run("shop");
	await host.connect();
	await host.wait();
	expect(host.state.reads).toBe(0);

	await host.disconnect();
	await host.connect();
	const { reads } = host.state;
	await host.wait();
	expect(reads).toBeGreaterThan(0);
	expect(host.state.reads).toBe(reads);
});

test("a bridge's forwarding table is read with port numbers above 255", () => {
	const table = Buffer.from("0242ac110002010000000000000000000242ac11000301000000000001000000", "hex");
	const ports = new Map([
		[1, "veth1"],
		[257, "veth257"],
	]);

	expect(parseForwardingTable(table, ports)).toEqual([
		["02:42:ac:11:00:02", "veth1"],
		["02:42:ac:11:00:03", "veth257"],
	]);
});
