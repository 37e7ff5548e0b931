import { expect, test } from "vitest";
import { FakeClock, fakeRandom } from "../../../lib/env/testing/index.ts";
import { type JsonObject, parseObject } from "../../../lib/json/json-object.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { dayMs, hourMs, minuteMs, registeredDomain } from "../order-limits.ts";
import { orderProblem } from "../order-problem.ts";
import { parseHostRecord, parseOrderLimits } from "../order-records.ts";
import { Secret } from "../secret.ts";
import type { SharedRecords } from "../store.ts";
import { storeKeys } from "../store-keys.ts";
import { AcmeError, type Ca, type Challenge, type RenewalWindow } from "./ca.ts";
import { Orderer } from "./orderer.ts";

const shop = "shop.example.com";
const wrong = "resolves to 203.0.113.9, where no balancer responds";

/** Simulates the agent, DNS and a CA for one balancer, which can be restarted. */
class SimulatedWorld {
	readonly clock = new FakeClock();
	readonly startMs = this.clock.nowMs();
	readonly hosts: Set<string>;
	/** The hosts that were given to services, with the times at which they were added. */
	readonly domains = new Map<string, number>();
	readonly values = new Map<string, JsonObject>();
	/** Times are relative to the start. */
	readonly orders: { readonly host: string; readonly atMs: number; readonly replaces: string | undefined }[] = [];
	readonly issued: { readonly host: string; readonly atMs: number }[] = [];
	readonly asks: number[] = [];
	lifetimeMs = 90 * dayMs;
	isLocked = false;
	/** The number of keys in each write. */
	readonly writeSizes: number[] = [];
	check: (host: string) => string | undefined = () => undefined;
	prepare: () => Challenge = () => "http-01";
	onOrder: (host: string) => void = () => {};
	onFinish: (host: string, signal: AbortSignal) => Promise<void> | void = () => {};
	window: () => RenewalWindow | undefined = () => undefined;
	#orderer: Orderer;

	constructor(hosts: readonly string[]) {
		this.hosts = new Set(hosts);
		this.#orderer = this.#start();
	}

	async restart(): Promise<void> {
		await this.#orderer.close();
		this.#orderer = this.#start();
	}

	async run(durationMs: number): Promise<void> {
		this.#orderer.wake();
		await this.clock.advanceAsync(durationMs);
	}

	state(host = shop) {
		const get = (key: string) => this.values.get(key);
		return {
			host,
			record: parseHostRecord(get(storeKeys.host(host, "ca"))),
			limits: parseOrderLimits(get(storeKeys.limits("ca"))),
		};
	}

	problem(host = shop): string | undefined {
		return orderProblem(this.state(host), this.clock.nowMs(), this.#orderer.problem);
	}

	orderTimes(unitMs: number): readonly number[] {
		return this.orders.map(({ atMs }) => Math.round(atMs / unitMs));
	}

	#ca(signal: AbortSignal): Ca {
		const { clock } = this;
		return {
			order: async (host, replaces) => {
				this.orders.push({ host, atMs: clock.monotonicMs(), replaces });
				this.onOrder(host);
				return { url: `order ${this.orders.length}`, privateKey: `key ${this.orders.length}` };
			},
			finish: async (host, { url, privateKey }) => {
				await this.onFinish(host, signal);
				this.issued.push({ host, atMs: clock.monotonicMs() });
				return {
					pem: `${url} ${privateKey}`,
					notBeforeMs: clock.nowMs(),
					notAfterMs: clock.nowMs() + this.lifetimeMs,
					renewalId: url,
				};
			},
			renewalWindow: async () => {
				this.asks.push(clock.monotonicMs());
				return this.window();
			},
		};
	}

	#start(): Orderer {
		const { values, clock, hosts, writeSizes } = this;
		const random = fakeRandom(1);
		const records: SharedRecords = {
			get: (key) => values.get(key),
			keys: () => values.keys(),
			async update(_keys, change) {
				const changes = change();
				if (changes !== undefined) writeSizes.push(Object.keys(changes).length);
				for (const [key, value] of Object.entries(changes ?? {})) {
					if (value === undefined) values.delete(key);
					else values.set(key, parseObject(JSON.stringify(value)));
				}
				return changes !== undefined;
			},
		};

		const release = async () => {
			this.isLocked = false;
		};

		return new Orderer({
			...{
				records,
				clock,
				random,
				hosts,
				caHash: "ca",
				secret: new Secret(new Uint8Array(32), random),
				log: silentLogger,
			},
			challenges: { sweepAtMs: () => 0, sweep: async (key) => void values.delete(key) },
			addedAtMs: (host) => this.domains.get(host),
			localCopy: () => undefined,
			isAccountCurrent: () => true,
			onChange() {},
			lock: async () => {
				this.isLocked = true;
				return { lost: new AbortController().signal, release };
			},
			beginTerm: async (signal) => ({
				signal,
				ca: this.#ca(signal),
				prepare: async () => this.prepare(),
				check: async (host) => this.check(host),
			}),
		});
	}
}

function failing(...args: ConstructorParameters<typeof AcmeError>): () => never {
	return () => {
		throw new AcmeError(...args);
	};
}

test("orders once, releases the lock, and renews after two thirds of the lifetime", async () => {
	const world = new SimulatedWorld([shop]);
	await world.run(minuteMs);
	expect([world.problem(), world.isLocked]).toEqual([undefined, false]);
	await world.restart();
	await world.run(130 * dayMs);
	expect([world.orderTimes(dayMs), world.asks.length]).toEqual([[0, 60, 120], 3]);
	expect(world.orders.map(({ replaces }) => replaces)).toEqual([undefined, "order 1", "order 2"]);
});

test("orders without a successful check after 1, 10 and 100 minutes and then daily, also across restarts", async () => {
	const world = new SimulatedWorld([shop]);
	world.check = () => wrong;
	world.onFinish = failing("host", "connection refused");
	await world.run(5_000);
	expect(world.problem()).toBe(wrong);
	for (const minutes of [0.5, 5, 50, 1_500]) {
		await world.run(minutes * minuteMs);
		await world.restart();
	}
	expect(world.orderTimes(minuteMs)).toEqual([1, 10, 100, 1_540]);
	expect(world.problem()).toBe(`${wrong}; connection refused`);
});

test.each([0.1, 1.1, 10.1, 101])("orders within 30 seconds if DNS is corrected after %d minutes", async (minutes) => {
	const world = new SimulatedWorld([shop]);
	world.check = () => wrong;
	world.onFinish = failing("host", "connection refused");
	await world.run(minutes * minuteMs);
	world.check = () => undefined;
	world.onFinish = () => {};
	await world.run(30_000);
	expect([world.issued.length, world.problem()]).toEqual([1, undefined]);
});

test("a network that cannot reach its own address gets and renews its certificate", async () => {
	const world = new SimulatedWorld([shop]);
	world.check = () => wrong;
	await world.run(61 * dayMs);
	expect([world.orderTimes(minuteMs), world.problem()]).toEqual([[1, 60 * 1_440 + 2], undefined]);
});

test("a refused renewal keeps the certificate, and is repeated at most four times in an hour and finally daily", async () => {
	const world = new SimulatedWorld([shop]);
	await world.run(minuteMs);
	const { certificate } = world.state().record;
	world.onFinish = failing("host", "CAA forbids it");
	await world.run(63 * dayMs);
	expect(
		world
			.orderTimes(minuteMs)
			.slice(1)
			.map((at) => at - 60 * 1_440),
	).toEqual([0, 1, 5, 21, 81, 321, 1_041, 2_481, 3_921]);
	expect(world.state().record.certificate).toEqual(certificate);
	expect(world.problem()).toBe("CAA forbids it; the next attempt is at 2026-03-05 17:21 UTC");
});

test("a check that comes and goes does not lead to more than four failures in an hour", async () => {
	const world = new SimulatedWorld([shop]);
	world.check = () => (world.orders.length < 2 ? wrong : undefined);
	world.onFinish = failing("host", "refused");
	await world.run(5 * hourMs);
	expect(world.orders.length).toBeGreaterThan(5);
	for (const [index, { atMs }] of world.orders.slice(4).entries())
		expect(atMs - (world.orders[index]?.atMs ?? 0)).toBeGreaterThanOrEqual(hourMs);
});

test("many new hosts stay within the limit of orders, also across restarts, and renewals come first", async () => {
	const count = process.env["DISCO_EXPLORE"] === undefined ? 300 : 1_000;
	const world = new SimulatedWorld([shop]);
	world.lifetimeMs = 15 * minuteMs;
	await world.run(0);
	world.lifetimeMs = 90 * dayMs;
	for (let index = 0; index < count; index++) world.hosts.add(`site${index}.com`);
	await world.run(6 * minuteMs);
	await world.restart();
	await world.run(6 * minuteMs);

	expect(world.orders.length).toBe(250 + 18);
	expect(world.issued.filter(({ host }) => host === shop).length).toBe(2);
	expect(world.problem(`site${count - 1}.com`)).toContain(
		"waiting because of the CA's rate limits; the next attempt is at",
	);
});

test("one domain gets 50 certificates, and then one every 202 minutes", async () => {
	const world = new SimulatedWorld([
		...Array.from({ length: 60 }, (_, index) => `h${index}.example.co.uk`),
		"other.co.uk",
	]);
	await world.run(410 * minuteMs);
	expect(world.orderTimes(minuteMs).slice(50)).toEqual([0, 202, 404]);
	expect(["a.b.example.com", "*.example.com.au", "example.de", "intranet"].map(registeredDomain)).toEqual([
		"example.com",
		"example.com.au",
		"example.de",
		"intranet",
	]);
});

test("hosts with wrong records do not delay a right one", async () => {
	const world = new SimulatedWorld(Array.from({ length: 300 }, (_, index) => `site${index}.com`));
	world.check = (host) => (host === shop ? undefined : wrong);
	world.onFinish = (host) => (host === shop ? undefined : failing("host", "refused")());
	await world.run(2 * minuteMs);
	world.hosts.add(shop);
	await world.run(0);
	expect([world.issued.length, world.orders.length]).toEqual([1, 52]);
});

test("a CA that is down is retried with one backoff for all hosts", async () => {
	const world = new SimulatedWorld(Array.from({ length: 40 }, (_, index) => `site${index}.com`));
	world.onOrder = failing("ca", "cannot reach the CA");
	await world.run(20 * minuteMs);
	await world.restart();
	await world.run(20 * minuteMs);
	expect([...new Set(world.orderTimes(1_000))]).toEqual([0, 10, 40, 100, 400, 1_300, 2_200]);
	expect(world.orders.length).toBeLessThanOrEqual(7 * 4);
	expect(world.problem("site39.com")).toContain("cannot reach the CA; the next attempt");
	world.onOrder = () => {};
	await world.run(15 * minuteMs);
	expect(world.issued.length).toBe(40);
});

test.each([
	["ca", [300, 300, 300]],
	["domain", [10, 300, 502]],
	["host", [10, 10, 300]],
] as const)("obeys a Retry-After that concerns the %s", async (scope, minutes) => {
	const world = new SimulatedWorld([shop]);
	world.onOrder = failing(scope, "too many", { retryAtMs: world.startMs + 300 * minuteMs });
	await world.run(10 * minuteMs);
	world.onOrder = () => {};
	await world.restart();
	world.hosts.add("blog.example.com").add("other.org");
	await world.run(dayMs);
	expect(world.orderTimes(minuteMs)).toEqual([0, ...minutes]);
});

test("an interrupted or slow order is continued instead of repeated", async () => {
	const world = new SimulatedWorld([shop]);
	world.onFinish = (_host, signal) =>
		new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(new AcmeError("ca", "aborted"))));
	await world.run(1_000);
	expect(JSON.stringify([...world.values])).not.toContain("key 1");
	world.onFinish = failing("pending", "not finished");
	await world.restart();
	await world.run(90_000);
	world.onFinish = () => {};
	await world.run(minuteMs);
	expect([world.orders.length, world.issued]).toEqual([1, [{ host: shop, atMs: 121_000 }]]);
});

test("follows the CA's renewal window, even if it changes later", async () => {
	const world = new SimulatedWorld([shop]);
	const between = (from: number, to: number) => ({
		startMs: world.startMs + from * dayMs,
		endMs: world.startMs + to * dayMs,
		retryAtMs: undefined,
	});

	world.window = () => between(70, 72);
	await world.run(hourMs);
	const renewAtMs = world.state().record.certificate?.renewAtMs ?? 0;
	expect(Math.floor((renewAtMs - world.startMs) / (2 * dayMs))).toBe(35);

	await world.run(dayMs);
	expect([world.state().record.certificate?.renewAtMs, world.asks]).toEqual([
		renewAtMs,
		[0, 6, 12, 18, 24].map((hours) => hours * hourMs),
	]);

	// If the CA always asks for a renewal, it gets five orders in a row, and then one every 34 hours.
	world.window = () => between(0, 1);
	await world.run(3 * dayMs);
	expect(world.orderTimes(hourMs)).toEqual([0, 30, 30, 30, 30, 34, 68]);
});

test("removes the records of an unwanted host after its certificate has expired, and ignores damaged records", async () => {
	const world = new SimulatedWorld([shop]);
	world.values.set(storeKeys.host(shop, "ca"), { certificate: 7, retryAtMs: "soon", failedMs: {} });
	await world.run(minuteMs);
	world.hosts.clear();
	await world.run(89 * dayMs);
	expect(world.values.size).toBe(3);
	await world.run(dayMs);
	expect([[...world.values.keys()], world.orders.length]).toEqual([[storeKeys.limits("ca")], 1]);
});

test("a DNS provider that fails costs no order and no certificate, and is tried immediately after a restart", async () => {
	const world = new SimulatedWorld([shop]);
	world.lifetimeMs = 3 * hourMs;
	await world.run(minuteMs);

	const before = world.state();
	let trials = 0;

	world.prepare = () => {
		trials++;
		throw new AcmeError("pending", "slow down", { retryAtMs: world.clock.nowMs() + 20 * minuteMs });
	};

	await world.run(2.5 * hourMs);
	expect([trials, world.orders.length, world.problem()]).toEqual([2, 1, "slow down"]);
	expect(world.state()).toEqual({ ...before, record: { ...before.record, dnsProblem: "slow down" } });

	world.prepare = () => "dns-01";
	await world.restart();
	await world.run(1_000);
	expect([world.issued.length, world.problem()]).toEqual([2, undefined]);
});

test("takes registered domains from the Public Suffix List", () => {
	const subjects = ["a.me.duckdns.org", "a.shop.gv.at", "a.ne.de", "example.org,*.example.org"];
	expect(subjects.map(registeredDomain)).toEqual(["me.duckdns.org", "shop.gv.at", "ne.de", "example.org"]);
});

test("resumes an order that the CA does not find for ten minutes, and then places another", async () => {
	const world = new SimulatedWorld([shop]);
	world.onFinish = () => {
		throw new AcmeError("pending", "not found", { type: "notFound" });
	};
	await world.run(9 * minuteMs);
	expect(world.orders).toHaveLength(1);
	await world.run(6 * minuteMs);
	expect(world.orders).toHaveLength(2);
});

/** Returns a world in which `shop` was given to a service, and does not lead here. */
function withPendingDomain() {
	const world = new SimulatedWorld([shop]);
	const checkTimes: number[] = [];
	world.domains.set(shop, world.startMs);
	world.check = () => {
		checkTimes.push(world.clock.nowMs());
		return wrong;
	};
	return { world, checkTimes };
}

test("a service's domain is not ordered until its DNS leads here, and is checked less and less often", async () => {
	const { world, checkTimes } = withPendingDomain();
	await world.run(2_000);
	expect(world.problem()).toBe(wrong);

	await world.run(dayMs);
	checkTimes.length = 0;
	await world.run(hourMs);
	expect([world.orders, world.state().limits.ordersFullAtMs, checkTimes.length]).toEqual([[], undefined, 2]);

	world.check = () => undefined;
	await world.run(30 * minuteMs);
	expect([world.issued.length, world.problem()]).toEqual([1, undefined]);
});

test("an old pending domain is checked once after a restart, and at once if it is added again", async () => {
	const { world, checkTimes } = withPendingDomain();
	await world.run(3 * hourMs);
	checkTimes.length = 0;
	await world.restart();
	await world.run(5_000);
	expect(checkTimes).toHaveLength(1);

	world.check = () => undefined;
	world.domains.set(shop, world.clock.nowMs());
	await world.run(1);
	expect(world.issued).toHaveLength(1);
});

test("a domain whose customer has left is not renewed", async () => {
	const world = new SimulatedWorld([shop]);
	world.lifetimeMs = 6 * hourMs;
	world.domains.set(shop, world.startMs);
	await world.run(minuteMs);

	world.check = () => wrong;
	await world.run(dayMs);
	expect([world.orders.length, world.problem()]).toEqual([1, wrong]);
});

test("the failed checks of many domains are stored in a few transactions, and only once", async () => {
	const hosts = Array.from({ length: 150 }, (_, at) => `c${at}.example`);
	const world = new SimulatedWorld(hosts);
	for (const host of hosts) world.domains.set(host, 0);
	world.check = () => wrong;
	await world.run(30 * minuteMs);

	expect(world.writeSizes).toEqual([64, 64, 22]);
	expect(new Set(hosts.map((host) => world.problem(host)))).toEqual(new Set([wrong]));
});
