import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { parseContainer } from "../docker/container.ts";
import type { WantedService } from "../mapping/registration.ts";
import { fakeDocker } from "../testing/fake-docker.ts";
import { LeaseKeeper } from "./keeper.ts";
import type { Device, LeaseKernel, LeaseRoute } from "./kernel.ts";
import { Leases } from "./leases.ts";
import { claimsRange, listCandidates, testLease } from "./range.ts";
import { buildTableScript } from "./ruleset.ts";

const [address, gateway] = ["172.17.0.2", "172.17.0.1"];

/** A model of the kernel, in which a packet needs a route and an entry for the same device. */
class FakeKernel implements LeaseKernel {
	/** The interface that has the address. */
	device: Device | undefined = { name: "veth1", index: 1 };
	readonly others = new Set<number>();
	routes: LeaseRoute[] = [];
	entries: LeaseRoute[] | undefined;
	conflict: string | undefined;
	blocks: "nothing" | "leases" | "everything" = "nothing";
	isPermitted = true;
	writes = 0;
	onChange = (_isTableLost: boolean) => {};

	hasDockerBridge = () => true;
	findBridge = () => ({ name: "docker0", gateway });
	findDevice = () => this.device;
	probe = async () => {};
	exists = ({ index }: Device) => index === this.device?.index || this.others.has(index);
	summarizeRoutes = () => this.conflict ?? "";
	readRoutes = async () => ({
		routes: this.routes.filter(({ device }) => this.exists(device)),
		conflict: this.conflict,
	});
	addRoutes = async (routes: readonly LeaseRoute[]) => void this.routes.push(...routes);

	async removeTable() {
		this.entries = undefined;
	}

	async writeTable(routes: readonly LeaseRoute[]) {
		this.writes++;
		if (!this.isPermitted) throw new DiscoError("LEASES_NOT_PERMITTED", "the capability NET_ADMIN is missing");
		this.entries = [...routes];
		this.onChange(false);
	}

	async extendTable(routes: readonly LeaseRoute[]) {
		if (this.entries === undefined) throw new DiscoError("LEASES_FAILED", "no such table");
		this.entries.push(...routes);
	}

	watchFirewall(onChange: (isTableLost: boolean) => void) {
		this.onChange = onChange;
		return new Promise<string>(() => {});
	}

	async arrives(target: string, own: string) {
		if (target === own) return this.blocks !== "everything";
		return this.blocks === "nothing" && this.follow(target) === own;
	}

	/** Returns the address at which a packet for a lease arrives. */
	follow(lease: string | undefined): string | undefined {
		const route = this.routes.find((each) => each.lease === lease && this.exists(each.device));
		return this.entries?.find((each) => each.lease === lease && each.device.index === route?.device.index)?.address;
	}
}

function startRegistrator(kernel = new FakeKernel(), hidden: Partial<WantedService> = {}) {
	const [clock, docker, stop] = [new FakeClock(), fakeDocker(), new AbortController()];
	onTestFinished(() => stop.abort());
	const dependencies = {
		kernel,
		clock,
		logger: silentLogger,
		signal: stop.signal,
		networkId: "net",
		startsEarly: true,
	};
	const leases = new Leases(docker, new LeaseKeeper(dependencies), dependencies);
	const service = { address, port: 80, ...hidden } as WantedService;
	const servicesOf = leases.wrapServiceSource(async () => ({ services: [service], warnings: [] }));

	const reinspected: string[] = [];
	void leases.docker.follow({ signal: stop.signal, onOpen() {}, onEvent: (event) => reinspected.push(event.kind) });
	docker.start("shop", { silent: true });

	return {
		kernel,
		docker,
		reinspected,
		problem: () => leases.problem(),
		wait: (ms: number) => clock.advanceAsync(ms),
		async list() {
			await leases.docker.list({ ended: false });
			await clock.advanceAsync(10_000);
		},
		async inspect(beforeMapping = () => {}, changes = {}) {
			const container = { ...parseContainer(await docker.inspect("shop")), ...changes };
			beforeMapping();
			const mapped = servicesOf(container, undefined);
			await clock.advanceAsync(5_000);
			return (await mapped).services[0] as WantedService;
		},
	};
}

test("a container keeps its lease at a new interface, and the old entries are removed", async () => {
	const { kernel, inspect, list, problem } = startRegistrator();
	const first = await inspect();
	expect(first).toMatchObject({ address, leaseTag: { name: "disco_lease_net", address: first.lease, port: 80 } });
	expect([kernel.follow(first.lease), problem()]).toEqual([address, undefined]);

	kernel.device = { name: "veth1", index: 2 };
	expect(kernel.follow(first.lease)).toBeUndefined();
	expect((await inspect()).lease).toBe(first.lease);
	await list();
	expect(kernel.follow(first.lease)).toBe(address);
	expect(kernel.entries?.filter(({ device }) => device.index === 1)).toEqual([]);
});

test("a container that has lost its address gets no route to the next owner", async () => {
	const { kernel, docker, inspect } = startRegistrator();
	const { lease } = await inspect(() => docker.die("shop", { silent: true }));
	expect([lease, kernel.routes]).toEqual([listCandidates("shop bridge")[0], []]);
});

test("a container gets its next lease if another has the first, and keeps that across a restart of disco", async () => {
	const kernel = new FakeKernel();
	const [taken = "", next] = listCandidates("shop bridge");
	kernel.others.add(9);
	kernel.routes.push({ lease: taken, device: { name: "veth9", index: 9 }, address: "172.17.0.9", gateway });
	expect((await startRegistrator(kernel).inspect()).lease).toBe(next);
	expect(kernel.follow(taken)).toBe("172.17.0.9");

	kernel.others.clear();
	const restarted = startRegistrator(kernel);
	await restarted.wait(1_000);
	expect(kernel.follow(next)).toBe(address);
	expect((await restarted.inspect()).lease).toBe(next);
});

test("the catalog does not get the lease of a container whose address is hidden", async () => {
	const { inspect } = startRegistrator(undefined, { address: "10.0.0.1", port: 0, local: { address, port: 80 } });
	const { lease, leaseTag } = await inspect();
	expect([lease, leaseTag]).toEqual([expect.any(String), undefined]);
});

test.each([
	["the capability is missing", { isPermitted: false }, "NET_ADMIN"],
	["a firewall drops their packets", { blocks: "leases" }, "veth"],
	["a firewall drops the test", { blocks: "everything" }, "veth"],
	["the machine routes their range", { conflict: "244.1.0.0/16" }, "another range"],
] as const)("the real address is used while %s", async (_, fault, remedy) => {
	const { kernel, inspect, list, problem, reinspected } = startRegistrator(Object.assign(new FakeKernel(), fault));
	expect((await inspect()).lease).toBeUndefined();
	expect(problem()?.Advice).toContain(remedy);

	Object.assign(kernel, { isPermitted: true, blocks: "nothing", conflict: undefined });
	reinspected.length = 0;
	await list();
	expect([reinspected, problem()]).toEqual([["lease"], undefined]);
	expect(kernel.follow((await inspect()).lease)).toBe(address);
});

test("a deleted table is written again without a pause, and the containers keep their leases", async () => {
	const { kernel, inspect, wait, reinspected } = startRegistrator();
	const { lease } = await inspect();

	kernel.entries = undefined;
	kernel.onChange(true);
	await wait(1);
	expect([kernel.follow(lease), reinspected]).toEqual([address, []]);
});

test("a firewall that drops everything during its reload does not end the leases", async () => {
	const { kernel, inspect, wait, reinspected } = startRegistrator();
	await inspect();

	kernel.blocks = "everything";
	kernel.onChange(false);
	await wait(1_500);
	kernel.blocks = "nothing";
	await wait(5_000);
	expect(reinspected).toEqual([]);
});

test("a new rule against leases ends them within a second, and the table is then left alone", async () => {
	const { kernel, inspect, wait, reinspected } = startRegistrator();
	await inspect();

	kernel.blocks = "leases";
	kernel.onChange(false);
	await wait(1_000);
	expect(reinspected).toEqual(["lease"]);

	const { writes } = kernel;
	expect((await inspect()).lease).toBeUndefined();
	await wait(60_000);
	expect(kernel.writes).toBe(writes);
});

test("a new route into the range removes the table", async () => {
	const { kernel, inspect, list } = startRegistrator();
	await inspect();
	kernel.conflict = "244.1.0.0/16";
	await list();
	expect([kernel.entries, (await inspect()).lease]).toEqual([undefined, undefined]);
});

test("a container whose interface cannot be found keeps its real address, with a warning", async () => {
	const { kernel, inspect, problem } = startRegistrator();
	kernel.device = undefined;
	expect((await inspect()).lease).toBeUndefined();
	expect(problem()?.Text).toContain("the container shop has no lease");
});

test("a container in a macvlan network on a bridge keeps its real address, without a warning", async () => {
	const { kernel, inspect, problem } = startRegistrator();
	kernel.device = undefined;
	const behindRouter = { inspect: { NetworkSettings: { Networks: { bridge: { Gateway: "172.17.255.254" } } } } };
	expect([(await inspect(undefined, behindRouter)).lease, problem()]).toEqual([undefined, undefined]);
});

test("leases work if two registrators have each added a route for the test", async () => {
	const kernel = new FakeKernel();
	for (const [index, own] of [
		[8, "172.18.0.1"],
		[9, "172.19.0.1"],
	] as const) {
		kernel.others.add(index);
		kernel.routes.push({ lease: testLease, device: { name: `veth${index}`, index }, address: own, gateway: own });
	}

	const { inspect, problem } = startRegistrator(kernel);
	const { lease } = await inspect();
	expect([kernel.follow(lease), problem()]).toEqual([address, undefined]);
});

test("no set is declared in the form that crashes an older nft", () => {
	expect(buildTableScript([]).match(/(?<=\b(?:map|set) \w+ \{ )\w+/g)).toEqual(["typeof", "typeof"]);
});

test("only routes that overlap the range claim it", () => {
	const claiming = ["240.0.0.0/4", "240.0.0.0/5", "244.0.0.0/6", "247.1.0.0/16", "245.0.0.1"];
	const others = ["default", "128.0.0.0/1", "240.0.0.0/6", "240.0.0.0/8", "248.0.0.0/5", "255.255.255.255"];
	expect([...claiming, ...others].filter(claimsRange)).toEqual(claiming);
});
