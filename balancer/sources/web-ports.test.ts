import { expect, onTestFinished, test, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { parseRouteAddress } from "../../protocol/routes/index.ts";
import { WebPorts } from "./web-ports.ts";

const conflict = { Code: "port-in-use", Text: "port 80 is in use" } as const;
const route = (address: string, vacantSinceMs?: number) => ({ address: parseRouteAddress(address), vacantSinceMs });
const shop = route("shop.example.com");
const vacantShop = route("shop.example.com", 0);
const api = route("http://api.internal");

function startPorts({ hadPorts = false, isTakeover = false, isInUse = false } = {}) {
	const clock = new FakeClock();
	const other = { isInUse };
	const findConflict = vi.fn(async () => (other.isInUse ? conflict : undefined));
	const [error, onChange] = [vi.fn(), vi.fn()];
	const log = { ...silentLogger, error };
	const ports = new WebPorts({ hadPorts, isTakeover }, { clock, log, findConflict, onChange });

	const stop = new AbortController();
	const running = ports.run(stop.signal);
	onTestFinished(() => {
		stop.abort();
		return running;
	});

	async function pass(seconds: number): Promise<void> {
		for (let step = 0; step <= 2 * seconds; step++) {
			await new Promise(setImmediate);
			clock.advance(500);
		}
	}
	return { ports, clock, other, pass, findConflict, error, onChange, running };
}

test.each([
	["no route", [], {}, false],
	["a TCP route and an internal database", [route("tcp://:5432"), route("tcp://db.internal:5432")], {}, false],
	["a route without an instance", [vacantShop], {}, false],
	["no route after a restart", [], { hadPorts: true }, false],
	["a public route", [shop], {}, true],
	["a TLS route", [route("tls://mail.example.com")], {}, true],
	["an internal name with HTTP, on a machine without another server", [api], {}, true],
	["a route that has lost its instance before a restart", [vacantShop], { hadPorts: true }, true],
	["no route, taking over open ports", [], { hadPorts: true, isTakeover: true, isInUse: true }, true],
	["no route, taking over closed ports", [], { isTakeover: true }, false],
])("the ports with %s", async (_, routes, start, isOpen) => {
	const { ports, pass } = startPorts(start);
	ports.request(routes, false);
	await pass(1);
	expect(ports).toMatchObject({ isOpen, isPending: false, problem: undefined });
});

test("a partial opens the ports, which then stay open", async () => {
	const { ports, pass } = startPorts();
	ports.request([], true);
	expect(ports.isPending).toBe(true);
	await pass(1);

	ports.request([], false);
	await pass(1);
	expect(ports.isOpen).toBe(true);
});

test("only a public route with an instance takes the ports of a server that has stopped", async () => {
	const { ports, other, pass } = startPorts({ hadPorts: true, isInUse: true });
	await pass(10);
	other.isInUse = false;

	ports.request([api, vacantShop], false);
	await pass(10);
	expect(ports).toMatchObject({ isOpen: false, isPending: false, isYielding: true, problem: undefined });

	other.isInUse = true;
	ports.request([api, shop], false);
	await pass(1);
	expect(ports).toMatchObject({ isOpen: false, isYielding: false, problem: conflict });

	other.isInUse = false;
	await pass(1);
	expect(ports).toMatchObject({ isOpen: true, problem: undefined });
});

test("a route that was only tried does not take the ports later", async () => {
	const { ports, other, pass } = startPorts({ isInUse: true });
	ports.request([shop], false);
	await pass(1);

	ports.request([vacantShop], false);
	other.isInUse = false;
	await pass(10);
	expect(ports).toMatchObject({ isOpen: false, problem: undefined });
});

test("an internal name gets the ports that a previous HAProxy held for a moment", async () => {
	const { ports, other, pass } = startPorts({ isInUse: true });
	ports.request([api], false);
	await pass(1);

	other.isInUse = false;
	await pass(1);
	expect(ports).toMatchObject({ isOpen: true, isYielding: false });
});

test("reports a conflict once, and only if a public route needs the ports", async () => {
	const { ports, other, pass, error, onChange } = startPorts({ isInUse: true });
	const calls = () => [error, onChange].map(({ mock }) => mock.calls.length);
	await pass(10);
	expect([calls(), ports.isYielding]).toEqual([[0, 1], false]);

	ports.request([shop], false);
	await pass(2);
	expect([calls(), ports.isPending]).toEqual([[1, 2], false]);

	other.isInUse = false;
	await pass(1);
	expect(calls()).toEqual([1, 3]);
});

test("does not occupy free ports again until the need changes, and ends when they are open", async () => {
	const { ports, pass, findConflict, running } = startPorts();
	await pass(5);
	ports.request([vacantShop], false);
	await pass(5);
	expect(findConflict).toHaveBeenCalledTimes(1);

	ports.request([api], false);
	await running;
	ports.request([shop], false);
	expect(ports).toMatchObject({ isOpen: true, isPending: false, isYielding: false });
});

test("ports that no route needs are not pending, and are not polled once they belong to another server", async () => {
	const { ports, clock, pass } = startPorts({ isInUse: true });
	expect(ports.isPending).toBe(false);

	await pass(10);
	await new Promise(setImmediate);
	expect(clock.pendingCount).toBe(0);
});

test("ports that were taken over are never pending", () => {
	const { ports } = startPorts({ hadPorts: true, isTakeover: true });
	ports.request([shop], false);
	expect(ports.isPending).toBe(false);
});

test.each([
	[9, true],
	[10, false],
])("after %d conflicts, an internal name gets the ports: %s", async (count, isOpen) => {
	const { ports, pass, findConflict } = startPorts();
	await pass(1);
	for (let at = 0; at < count; at++) findConflict.mockResolvedValueOnce(conflict);

	ports.request([api], false);
	await pass(10);
	expect(ports.isOpen).toBe(isOpen);
});

test("the ports stay closed if the route disappears while they are tested", async () => {
	const { ports, pass, findConflict } = startPorts();
	await pass(1);
	findConflict.mockImplementationOnce(async () => void ports.request([], false));

	ports.request([shop], false);
	await pass(1);
	expect(ports.isOpen).toBe(false);
});
