import { isDeepStrictEqual } from "node:util";
import { expect, it } from "vitest";
import { inSlices } from "../../lib/async/in-slices.ts";
import { withoutPause } from "../../lib/async/steps.ts";
import { hurriedClock } from "../../lib/env/testing/hurried-clock.ts";
import { StateStore, WatchSet } from "./index.ts";
import { checkContent, serviceContent } from "./testing/records.ts";

const [nodeCount, serviceCount, instanceCount, checksOfNode] = [100, 200, 1_500, 30];

/**
 * Returns a store with 1,500 instances and 4,500 checks. Runs its slices, and changes the state during the first pause.
 */
function createFilledStore({ services = serviceCount, instances = instanceCount, checks = checksOfNode } = {}) {
	const slices: (() => void)[] = [];
	const clock = hurriedClock((slice) => slices.push(slice));
	const store = new StateStore({ wakeSlices: (slice) => slices.push(slice), hashSecret: String });
	let index = 0;

	const register = (number: number, tag: string) => {
		const id = `s${number}`;
		const service = `service-${number % services}`;
		store.register(++index, {
			node: `n${number % nodeCount}`,
			id: "",
			address: `10.0.0.${number % nodeCount}`,
			datacenter: "dc1",
			taggedAddresses: null,
			meta: { rack: `r${number % 2}` },
			skipNodeUpdate: false,
			service: serviceContent(service, { id, tags: [tag], address: number % 3 === 0 ? "10.1.0.1" : "" }),
			checks: [checkContent(id, { status: number % 50 === 0 ? "critical" : "passing", serviceId: id })],
		});
	};

	for (let number = 0; number < instances; number++) register(number, "v1");
	for (let node = 0; node < nodeCount; node++) {
		store.register(++index, {
			node: `n${node}`,
			id: "",
			address: `10.0.0.${node}`,
			datacenter: "dc1",
			taggedAddresses: null,
			meta: { rack: `r${node % 2}` },
			skipNodeUpdate: false,
			checks: Array.from({ length: checks }, (_, number) => checkContent(`c${number}`, {})),
		});
	}

	async function finish<Value>(value: Value | Promise<Value>, whenPausing = () => {}): Promise<Value> {
		expect(value).toBeInstanceOf(Promise);
		expect(slices.length).toBeGreaterThan(0);
		whenPausing();
		let isDone = false;
		const done = Promise.resolve(value).finally(() => {
			isDone = true;
		});
		while (!isDone) {
			slices.shift()?.();
			await new Promise((resolve) => setImmediate(resolve));
		}
		return done;
	}

	return { clock, store, slices, register, finish };
}

it("lists that are read in slices are the same as those that are read in one piece", async () => {
	const [one, other] = [createFilledStore(), createFilledStore()];
	const { clock, store, finish } = one;

	const change = () => {
		for (const { register } of [one, other]) register(7, "v2");
	};

	// Vitest's own comparison takes seconds for this many records.
	const expectSame = (found: unknown, wanted: unknown) => expect(isDeepStrictEqual(found, wanted)).toBe(true);
	expectSame(await finish(inSlices(store.services(), clock), change), withoutPause(other.store.services()));

	const meta = { rack: "r1" };
	expectSame(
		await finish(inSlices(store.services(undefined, meta), clock)),
		withoutPause(other.store.services(undefined, meta)),
	);
	expectSame(await finish(inSlices(store.allServices(), clock), change), withoutPause(other.store.allServices()));
	expectSame(await finish(inSlices(store.allNodes(), clock), change), withoutPause(other.store.allNodes()));

	const before = withoutPause(other.store.checksInState("any"));
	expectSame(await finish(inSlices(store.checksInState("any"), clock), change), before);
	const ofRack = withoutPause(other.store.checksInState("any", undefined, meta));

	const removeNode = () => {
		for (const { store: each } of [one, other]) each.deregister(200_000, { node: "n99" });
	};

	expectSame(await finish(inSlices(store.checksInState("any", undefined, meta), clock), removeNode), ofRack);
	for (const status of ["any", "critical", "PASSING"])
		expectSame(withoutPause(store.checksInState(status)), withoutPause(other.store.checksInState(status)));
	expectSame(inSlices(store.checksInState("any"), clock), withoutPause(other.store.checksInState("any")));
});

it("wakes queries that began to wait while a list was read", async () => {
	const { clock, store, slices, register, finish } = createFilledStore();
	const sets = Array.from({ length: 4 }, () => new WatchSet());
	const [services, all, nodes, checks] = sets;
	const reads = [
		inSlices(store.services(services), clock),
		inSlices(store.allServices(all), clock),
		inSlices(store.allNodes(nodes), clock),
		inSlices(store.checksInState("any", checks), clock),
	];
	const woken: number[] = [];

	for (const [position, set] of sets.entries()) set.wait(() => woken.push(position));
	await finish(Promise.all(reads));
	expect(woken).toEqual([]);

	register(7, "v2");
	while (slices.length > 0) slices.shift()?.();
	expect(woken.sort()).toEqual([0, 1, 2, 3]);
});

it("finds the instances at an address after any change", () => {
	const { store, register } = createFilledStore();
	const expected = (address: string) =>
		withoutPause(store.allServices())
			.value.flat()
			.filter(({ node, service }) => (service.address || node.address) === address)
			.map(({ service }) => service.id);
	register(3, "v2");
	store.deregister(100_000, { node: "n6", serviceId: "s6" });
	for (const address of ["10.1.0.1", "10.0.0.6", "10.0.0.7", "10.9.9.9", ""]) {
		const found = store.instancesByAddress(address).value.map(({ service }) => service.id);
		expect(found).toEqual(expected(address));
	}
});

const oneLongService = { services: 1, instances: 2_500, checks: 1 };

it("reads a service with many instances as it was at the call, and does not remember an outdated list", async () => {
	const [{ clock, store, register, finish }, other] = [
		createFilledStore(oneLongService),
		createFilledStore(oneLongService),
	];
	const before = withoutPause(other.store.serviceInstances("service-0"));
	const found = await finish(inSlices(store.serviceInstances("SERVICE-0"), clock), () => register(2_499, "v2"));
	expect(isDeepStrictEqual(found, before)).toBe(true);
	other.register(2_499, "v2");
	const now = await finish(inSlices(store.serviceInstances("service-0"), clock));
	expect(isDeepStrictEqual(now, withoutPause(other.store.serviceInstances("service-0")))).toBe(true);
	expect(inSlices(store.serviceInstances("service-0"), clock)).toEqual({ index: now.index, value: now.value });
});

it("makes one list of such a service at a time, and gives no reader one from before its call", async () => {
	const { clock, store, slices, register, finish } = createFilledStore(oneLongService);
	const reads = Array.from({ length: 20 }, (_, at) => {
		register(at, "v2");
		return inSlices(store.serviceInstances("service-0"), clock);
	});
	expect(slices).toHaveLength(1);
	const [first, ...later] = await finish(Promise.all(reads));
	const changed = ({ value }: (typeof later)[number]) =>
		value.filter(({ service }) => service.tags?.[0] === "v2").length;
	expect(first && changed(first)).toBe(1);
	expect(later.map(changed)).toEqual(Array(19).fill(20));
	expect(new Set(later.map(({ value }) => value)).size).toBe(1);
});

it("wakes a query that began to wait while such a service was read", async () => {
	const { clock, store, slices, register, finish } = createFilledStore(oneLongService);
	const watchSet = new WatchSet();
	const read = inSlices(store.serviceInstances("service-0", watchSet), clock);
	let isWoken = false;
	watchSet.wait(() => {
		isWoken = true;
	});
	await finish(read);
	expect(isWoken).toBe(false);
	register(7, "v2");
	while (slices.length > 0) slices.shift()?.();
	expect(isWoken).toBe(true);
});

it("lists all services with an earlier index if one with many instances changes meanwhile, and then reads it again", async () => {
	const { clock, store, register, finish } = createFilledStore({ services: 1, instances: 2_100, checks: 0 });
	const changedCount = (lists: typeof first.value) =>
		lists.flat().filter(({ service }) => service.tags?.[0] === "v2").length;
	const first = await finish(inSlices(store.allServices(), clock), () => register(7, "v2"));
	const second = withoutPause(store.allServices());
	expect([changedCount(first.value), changedCount(second.value)]).toEqual([0, 1]);
	expect(second.index).toBeGreaterThan(first.index);
});

it("reads very many failing checks in slices", async () => {
	const { clock, store, finish } = createFilledStore({ instances: 0, checks: 0 });
	const checks = Array.from({ length: 17_000 }, (_, number) => checkContent(`c${number}`, { status: "critical" }));
	const node = { node: "n0", id: "", address: "10.0.0.0", datacenter: "dc1", taggedAddresses: null, meta: null };
	store.register(1_000, { ...node, skipNodeUpdate: true, checks });
	expect((await finish(inSlices(store.checksInState("critical"), clock))).value).toHaveLength(17_000);
});
