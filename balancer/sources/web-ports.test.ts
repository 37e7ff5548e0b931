import { expect, onTestFinished, test, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { parseRouteAddress } from "../../protocol/routes/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { type LeftPortsMark, leftPortsFile } from "./left-ports.ts";
import { WebPorts } from "./web-ports.ts";

const conflict = { Code: "port-in-use", Text: "port 80 is in use" } as const;
const route = (address: string, vacantSinceMs?: number) => ({ address: parseRouteAddress(address), vacantSinceMs });
const shop = route("shop.example.com");
const vacantShop = route("shop.example.com", 0);
const api = route("http://api.internal");

interface Setup {
	readonly hadPorts?: boolean;
	readonly isTakeover?: boolean;
	readonly isInUse?: boolean;
	readonly named?: "usual" | "others";
	readonly mark?: LeftPortsMark;
}

function startPorts({
	hadPorts = false,
	isTakeover = false,
	isInUse = false,
	named,
	mark = leftPortsFile(scratchDir().path()),
}: Setup = {}) {
	const clock = new FakeClock();
	const other = { isInUse };
	const findConflict = vi.fn(async () => (other.isInUse ? conflict : undefined));
	const [error, onChange] = [vi.fn(), vi.fn()];
	const log = { ...silentLogger, error };
	const ports = new WebPorts({ hadPorts, isTakeover, named }, { clock, log, findConflict, mark, onChange });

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
	return { ports, clock, other, pass, findConflict, error, onChange, running, mark };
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

/** Lets another server have the ports for a while, and returns the mark that this leaves. */
async function markOfOtherServer(): Promise<LeftPortsMark> {
	const { pass, mark } = startPorts({ isInUse: true });
	await pass(10);
	return mark;
}

const left = { Code: "port-in-use", Advice: expect.stringContaining("to 80 and 443") };

test.each([false, true])("no route takes the ports of a server that has stopped (had them: %s)", async (hadPorts) => {
	const { ports, other, pass } = startPorts({ hadPorts, isInUse: true });
	await pass(10);
	other.isInUse = false;

	ports.request([api, vacantShop], false);
	await pass(10);
	expect(ports).toMatchObject({ isOpen: false, isPending: false, isYielding: true, problem: undefined });

	ports.request([api, shop], true);
	await pass(10);
	expect(ports).toMatchObject({ isOpen: false, isYielding: false, problem: left });
});

test.each<[string, Setup]>([
	["after a reboot", {}],
	["after it has served at other ports", { hadPorts: true, isTakeover: true }],
])("does not even test another server's ports %s", async (_, start) => {
	const { ports, pass, findConflict } = startPorts({ ...start, mark: await markOfOtherServer() });
	ports.request([shop], false);
	await pass(10);

	expect(ports).toMatchObject({ isOpen: false, isPending: false, problem: left });
	expect(findConflict).not.toHaveBeenCalled();
});

test.each([
	["usual", false],
	["others", true],
] as const)("named ports (%s) are taken as soon as they are free; the mark stays: %s", async (named, isSet) => {
	const { ports, other, pass, mark } = startPorts({ named, isInUse: true, mark: await markOfOtherServer() });
	ports.request([shop], false);
	await pass(10);
	expect(ports).toMatchObject({ isOpen: false, problem: conflict });

	other.isInUse = false;
	await pass(1);
	expect([ports.isOpen, mark.isSet()]).toEqual([true, isSet]);
});

test("sites get their ports back from a program that was faster after a reboot", async () => {
	const { ports, other, pass, mark } = startPorts({ hadPorts: true, isInUse: true });
	ports.request([shop], false);
	await pass(10);

	other.isInUse = false;
	await pass(1);
	expect([ports.isOpen, mark.isSet()]).toEqual([true, false]);
});

test("a site that restarts while a faster program has its ports does not give them up", async () => {
	const { ports, other, pass, mark } = startPorts({ hadPorts: true, isInUse: true });
	ports.request([shop], false);
	await pass(10);
	ports.request([{ ...shop, vacantSinceMs: 1 }], false);
	await pass(10);

	other.isInUse = false;
	await pass(1);
	expect([ports.isOpen, mark.isSet()]).toEqual([true, false]);
});

test("a mark does not hold for other ports or addresses", () => {
	const dir = scratchDir().path();
	leftPortsFile(dir, "80").set();
	expect([leftPortsFile(dir, "80").isSet(), leftPortsFile(dir, "8080").isSet()]).toEqual([true, false]);
});

test("a mark that cannot be written is reported, and the ports are left nevertheless", async () => {
	const { ports, other, pass, error } = startPorts({ isInUse: true, mark: leftPortsFile(scratchDir().path("gone")) });
	await pass(10);
	expect(error).toHaveBeenCalledWith(expect.stringContaining("ENOENT"));

	other.isInUse = false;
	ports.request([shop], false);
	await pass(1);
	expect(ports.isOpen).toBe(false);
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
	const { ports, other, pass, error, onChange } = startPorts({ isInUse: true, named: "usual" });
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
