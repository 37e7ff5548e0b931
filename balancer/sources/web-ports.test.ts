import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { parseRouteAddress } from "../../lib/routes/index.ts";
import { WebPorts } from "./web-ports.ts";

const conflict = { Code: "port-in-use", Text: "port 80 is in use" } as const;
const route = (address: string, vacantSinceMs?: number) => ({ address: parseRouteAddress(address), vacantSinceMs });
const shop = route("shop.example.com");
const vacantShop = route("shop.example.com", 0);
const api = route("http://api.internal");

function startPorts({ hadPorts = false, isTakeover = false, isInUse = false } = {}) {
	const clock = new FakeClock();
	const other = { isInUse };
	const findConflict = async () => (other.isInUse ? conflict : undefined);
	const ports = new WebPorts({ hadPorts, isTakeover }, { clock, log: silentLogger, findConflict, onChange() {} });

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
	return { ports, other, pass };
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
