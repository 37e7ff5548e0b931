import { afterEach, describe, expect, test } from "vitest";
import { pause } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { createServiceSource } from "../mapping/service-source.ts";
import { tagsTemplate } from "../mapping/tags/template.ts";
import { registration, toRegistryEntry } from "../reconcile/testing/registrations.ts";
import type { Overview } from "../reconcile/types.ts";
import { buildAnnouncedState } from "../report/announcement.ts";
import { createStatus } from "../report/status.ts";
import { fakeBackend } from "../testing/fake-backend.ts";
import { fakeDocker } from "../testing/fake-docker.ts";
import { plainMapping as mapping } from "../testing/mapping.ts";
import { runSync, type SyncOptions } from "./sync.ts";

const noTags = { render: async () => "" };
const waitForEver = { attempts: -1, intervalMs: 2000 };
/** The `-compat` settings, which disable reconciliation and retries. */
const followOnly = { reconcileMs: 0, retry: { attempts: 0, intervalMs: 2000 } };

function setUp(options: Partial<SyncOptions> = {}) {
	const docker = fakeDocker();
	const backend = fakeBackend();
	const clock = (options.clock as FakeClock | undefined) ?? new FakeClock();
	const end = new AbortController();
	ending.push(end);

	const run = () =>
		runSync(
			{
				docker,
				backend,
				clock,
				logger: silentLogger,
				mapServices: createServiceSource(noTags, mapping),
				owner: "host",
				deregistration: "always",
				resyncMs: 0,
				refreshMs: 0,
				reconcileMs: 10_000,
				cleanup: false,
				retry: waitForEver,
				status: createStatus(),
				waitsForDocker: false,
				dry: false,
				...options,
			},
			end.signal,
		);

	/** The code of the error that stopped the sync, `running` while it runs, or `ended` after an abort. */
	const state = { is: "running" };

	const start = async () => {
		run().then(
			() => {
				state.is = "ended";
			},
			(error: { code?: string }) => {
				state.is = error.code ?? String(error);
			},
		);
		await clock.advanceAsync(0);
	};

	const entries = () => [...backend.entries.values()].map(({ id, fingerprint }) => `${id}@${fingerprint}`).sort();
	return { docker, backend, clock, end, state, start, entries };
}
const ending: AbortController[] = [];
afterEach(() => {
	for (const end of ending.splice(0)) end.abort();
});

const ways: readonly [string, Partial<SyncOptions>][] = [
	["with repair", {}],
	["following only", followOnly],
];
describe.each(ways)("%s", (_, options) => {
	test("registers running containers at the start, then follows events", async () => {
		const { docker, clock, start, entries } = setUp(options);
		docker.start("a", { hostPort: 8001 });
		docker.start("stopped");
		docker.die("stopped");
		await start();
		expect(entries()).toEqual(["host:a:80@8001"]);
		docker.start("b", { hostPort: 8002 });
		docker.die("a");
		await clock.advanceAsync(0);
		expect(entries()).toEqual(["host:b:80@8002"]);
	});

	test("a signal ends it, and the services stay registered", async () => {
		const { docker, clock, start, entries, end, state } = setUp(options);
		docker.start("a");
		await start();
		end.abort();
		await clock.advanceAsync(0);
		expect(state.is).toBe("ended");
		expect(entries()).toHaveLength(1);
		expect(clock.pendingCount).toBe(0);
	});

	test("fails if Docker is unreachable at the start", async () => {
		const { docker, start, state } = setUp(options);
		docker.failing = "everything";
		await start();
		expect(state.is).toBe("DOCKER_UNREACHABLE");
	});

	test("handles events while writes hang", async () => {
		const { docker, backend, clock, start } = setUp(options);
		await start();
		backend.mode = "hanging";
		for (let index = 0; index < 100; index++) docker.start(`c${index}`);
		await clock.advanceAsync(0);
		expect(backend.writes).toHaveLength(16);
		expect(docker.streamsOpened).toBe(1);
	});

	test("can end while writes hang", async () => {
		const { docker, backend, clock, start, end, state } = setUp(options);
		await start();
		backend.mode = "hanging";
		docker.start("a");
		await clock.advanceAsync(0);
		end.abort();
		await clock.advanceAsync(1_999);
		expect(state.is).toBe("running");
		await clock.advanceAsync(1);
		expect(state.is).toBe("ended");
	});

	test("refreshes entries that expire", async () => {
		const { docker, backend, clock, start } = setUp({ ...options, refreshMs: 3_000 });
		docker.start("a", { hostPort: 8001 });
		await start();
		await clock.advanceAsync(3_000);
		docker.die("a");
		await clock.advanceAsync(3_000);
		expect(backend.writes).toEqual(["+host:a:80@8001", "+host:a:80@8001", "-host:a:80"]);
	});

	test("registers everything again at each resync", async () => {
		const { docker, backend, clock, start } = setUp({
			...options,
			reconcileMs: options.reconcileMs ?? 100_000,
			resyncMs: 3_000,
		});
		docker.start("a", { hostPort: 8001 });
		await start();
		await clock.advanceAsync(6_000);
		expect(backend.writes).toEqual(["+host:a:80@8001", "+host:a:80@8001", "+host:a:80@8001"]);
	});
});

describe("with repair", () => {
	test("opens the stream again, and corrects what it missed", async () => {
		const { docker, clock, start, entries, state } = setUp();
		docker.start("a");
		docker.start("b", { hostPort: 8002 });
		await start();
		docker.endStream();
		docker.die("a", { silent: true });
		docker.start("b", { hostPort: 8003, silent: true });
		docker.start("c", { hostPort: 8004, silent: true });
		await clock.advanceAsync(250);
		expect(docker.streamsOpened).toBe(2);
		expect(entries()).toEqual(["host:b:80@8003", "host:c:80@8004"]);
		expect(state.is).toBe("running");
	});

	test("repeats connections to Docker after growing pauses", async () => {
		const { docker, clock, start, entries } = setUp();
		docker.start("a");
		await start();
		docker.failing = "everything";
		docker.endStream();
		docker.die("a", { silent: true });
		await clock.advanceAsync(60_000);
		docker.failing = "nothing";
		await clock.advanceAsync(10_000);
		expect(docker.streamsOpened).toBe(2);
		expect(entries()).toEqual([]);
	});

	test("waits for the registry at the start", async () => {
		const { docker, backend, clock, start, entries } = setUp();
		docker.start("a");
		backend.mode = "away";
		await start();
		await clock.advanceAsync(3_600_000);
		backend.mode = "up";
		await clock.advanceAsync(2_000);
		expect(entries()).toHaveLength(1);
	});

	test("corrects what the registry has lost or missed while it was away", async () => {
		const { docker, backend, clock, start, entries } = setUp();
		docker.start("a", { hostPort: 8001 });
		docker.start("b", { hostPort: 8002 });
		await start();
		backend.mode = "away";
		docker.die("a");
		docker.start("c", { hostPort: 8003 });
		await clock.advanceAsync(60_000);
		backend.entries.clear();
		backend.mode = "up";
		await clock.advanceAsync(10_000);
		expect(entries()).toEqual(["host:b:80@8002", "host:c:80@8003"]);
	});

	test("corrects entries that others have changed or removed, or that a killed registrator has left", async () => {
		const { docker, backend, clock, start, entries } = setUp();
		docker.start("a", { hostPort: 8001 });
		docker.start("b", { hostPort: 8002 });
		await start();
		for (const service of [registration("a", 9), registration("left", 9), registration("x", 1, "plain-id")]) {
			backend.entries.set(service.id, toRegistryEntry(service));
		}
		backend.entries.delete("host:b:80");
		await clock.advanceAsync(10_000);
		expect(entries()).toEqual(["host:a:80@8001", "host:b:80@8002", "plain-id@1"]);
	});

	test("finds a lost event with the next listing", async () => {
		const { docker, clock, start, entries } = setUp();
		docker.start("a");
		await start();
		docker.die("a", { silent: true });
		docker.start("b", { hostPort: 8002, silent: true });
		await clock.advanceAsync(10_000);
		expect(entries()).toEqual(["host:b:80@8002"]);
	});

	test("repeats refused operations and failed inspections", async () => {
		const { docker, backend, clock, start, entries } = setUp();
		await start();
		backend.mode = "refusing";
		docker.start("a");
		await clock.advanceAsync(0);
		backend.mode = "up";
		docker.failing = "inspections";
		docker.start("b");
		await clock.advanceAsync(0);
		docker.failing = "nothing";
		expect(entries()).toEqual([]);
		await clock.advanceAsync(10_000);
		expect(entries()).toHaveLength(2);
	});

	test("on-success keeps the services of failed containers, also after a restart of the registrator", async () => {
		const first = setUp({ deregistration: "on-success" });
		first.docker.start("a");
		await first.start();
		first.docker.die("a", { exitCode: 1 });
		await first.clock.advanceAsync(20_000);
		expect(first.entries()).toHaveLength(1);
		const second = setUp({ deregistration: "on-success", docker: first.docker, backend: first.backend });
		first.end.abort();
		await second.start();
		await second.clock.advanceAsync(20_000);
		expect(first.entries()).toHaveLength(1);
	});
});

describe("draining and health", () => {
	test("the stop signal starts draining, other signals do not, and a die event removes the service", async () => {
		const { docker, backend, clock, start, entries } = setUp();
		docker.start("a");
		await start();
		docker.signal("a", 1);
		await clock.advanceAsync(0);
		expect(backend.drained.size).toBe(0);
		docker.signal("a", 15);
		await clock.advanceAsync(5_000);
		expect([...backend.drained]).toEqual(["host:a:80"]);
		docker.die("a");
		await clock.advanceAsync(0);
		expect(entries()).toEqual([]);
	});

	test.each([
		["at once", {}, 0],
		["at once, even if failed containers keep theirs", { deregistration: "on-success" as const }, 0],
		["only at its exit without repair", followOnly, 1],
	])("a container that gets SIGKILL loses its service %s", async (_, options, count) => {
		const { docker, clock, start, entries } = setUp(options);
		docker.start("a");
		await start();
		docker.signal("a", 9);
		// A large process needs a while to exit, and Docker lists it as running meanwhile.
		for (const waitMs of [0, 20_000]) {
			await clock.advanceAsync(waitMs);
			expect(entries()).toHaveLength(count);
		}

		docker.die("a");
		await clock.advanceAsync(0);
		expect(entries()).toEqual([]);
		docker.start("a");
		await clock.advanceAsync(5_000);
		expect(entries()).toHaveLength(1);
	});

	test("a container that ignores its stop signal is used again", async () => {
		// The clock must match Docker's time, because the drain period is measured from it.
		const clock = new FakeClock(Date.UTC(2026, 10, 21, 15));
		const { docker, backend, start } = setUp({ clock });
		docker.start("a");
		await start();
		docker.signal("a", 15);
		await clock.advanceAsync(60_000);
		expect(backend.drained.size).toBe(1);
		await clock.advanceAsync(30_000);
		expect(backend.drained.size).toBe(0);
	});

	test("ends the maintenance that a killed registrator has left", async () => {
		const { docker, backend, start } = setUp();
		docker.start("a");
		backend.entries.set("host:a:80", toRegistryEntry(registration("a", 8000)));
		backend.drained.add("host:a:80");
		await start();
		expect(backend.drained.size).toBe(0);
	});

	test("health follows the events, and the next listing corrects lost ones", async () => {
		const { docker, backend, clock, start } = setUp();
		docker.start("a", { health: "starting" });
		await start();
		docker.health("a", "healthy");
		await clock.advanceAsync(0);
		docker.health("a", "unhealthy", { silent: true });
		await clock.advanceAsync(10_000);
		docker.start("plain");
		await clock.advanceAsync(0);

		expect(backend.writes).toEqual([
			"+host:a:80@8000",
			"host:a:80 critical",
			"host:a:80 passing",
			"host:a:80 critical",
			"+host:plain:80@8000",
		]);
	});

	test("without repair, the registry gets neither", async () => {
		const { docker, backend, clock, start } = setUp(followOnly);
		docker.start("a", { health: "healthy" });
		await start();
		docker.signal("a", 15);
		docker.health("a", "unhealthy");
		await clock.advanceAsync(0);
		expect(backend.writes).toEqual(["+host:a:80@8000"]);
	});
});

describe("following only", () => {
	test("ends when the stream ends", async () => {
		const { docker, clock, start, state } = setUp(followOnly);
		await start();
		docker.endStream();
		await clock.advanceAsync(0);
		expect(state.is).toBe("DOCKER_EVENTS_ENDED");
	});

	test("tries to reach the registry as often as configured", async () => {
		const { backend, clock, start, state } = setUp({ ...followOnly, retry: { attempts: 3, intervalMs: 300 } });
		backend.mode = "away";
		await start();
		await clock.advanceAsync(899);
		expect(state.is).toBe("running");
		await clock.advanceAsync(1);
		expect(state.is).toBe("AGENT_UNREACHABLE");
	});

	test("repeats a failed registration only at a resync", async () => {
		const { docker, backend, clock, start, entries } = setUp({ ...followOnly, resyncMs: 5_000 });
		await start();
		backend.mode = "away";
		docker.start("a");
		await clock.advanceAsync(4_999);
		backend.mode = "up";
		expect(entries()).toEqual([]);
		await clock.advanceAsync(1);
		expect(entries()).toHaveLength(1);
	});

	test("removes obsolete entries at the start and at each resync with -cleanup", async () => {
		const { docker, backend, clock, start, entries } = setUp({ ...followOnly, resyncMs: 5_000, cleanup: true });
		const leave = (name: string) => backend.entries.set(`host:${name}:80`, toRegistryEntry(registration(name, 9)));
		leave("left");
		docker.start("a", { hostPort: 8001 });
		await start();
		await clock.advanceAsync(0);
		expect(entries()).toEqual(["host:a:80@8001"]);
		leave("again");
		await clock.advanceAsync(5_000);
		expect(entries()).toEqual(["host:a:80@8001"]);
	});

	test("keeps obsolete entries without -cleanup", async () => {
		const { backend, clock, start, entries } = setUp({ ...followOnly, resyncMs: 5_000 });
		backend.entries.set("host:left:80", toRegistryEntry(registration("left", 9)));
		await start();
		await clock.advanceAsync(20_000);
		expect(entries()).toEqual(["host:left:80@9"]);
	});

	test("a failing -tags template ends the program", async () => {
		const fails = { render: () => Promise.reject(new Error("no such field")) };
		const { docker, start, state } = setUp({
			...followOnly,
			mapServices: createServiceSource(fails, { ...mapping, compat: true }),
		});
		docker.start("a");
		await start();
		expect(state.is).toBe("TAGS_FAILED");
	});
});

test("by default a failing -tags template is a warning", async () => {
	const fails = { render: () => Promise.reject(new Error("no such field")) };
	const { docker, start, entries } = setUp({ mapServices: createServiceSource(fails, mapping) });
	docker.start("a");
	await start();
	expect(entries()).toHaveLength(1);
});

test("if a document for -tags cannot be fetched, known tags stay and missing ones are fetched later", async () => {
	let document: string | undefined;
	const get = async () => {
		if (document === undefined) throw new DiscoError("TAGS_DOCUMENT_FAILED", "no answer");
		return Buffer.from(document);
	};

	const source = createServiceSource(tagsTemplate('{{jsonParse (httpGet "http://x") "tag"}}', get), mapping);
	const tags: (readonly string[])[] = [];

	const mapServices: SyncOptions["mapServices"] = async (container, peer) => {
		const result = await source(container, peer);
		tags.push(result.services.flatMap((service) => service.tags));
		return result;
	};

	const { docker, clock, start } = setUp({ mapServices });
	docker.start("a");
	await start();
	expect(tags).toEqual([[]]);

	document = "<html>";
	await clock.advanceAsync(10_000);
	expect(tags.at(-1)).toEqual([]);

	document = '{"tag": "blue"}';
	await clock.advanceAsync(10_000);
	expect(tags.at(-1)).toEqual(["blue"]);

	document = undefined;
	docker.health("a", "healthy");
	await clock.advanceAsync(10_000);
	expect(tags.at(-1)).toEqual(["blue"]);
});

test("reports containers before the registry is ready, and registers them afterwards", async () => {
	let ready = () => {};
	const registryReady = new Promise<void>((resolve) => {
		ready = resolve;
	});

	let ports: number[] = [];
	const { docker, clock, start, entries } = setUp({
		embedding: {
			registryReady,
			onChange({ claimedServices }) {
				ports = claimedServices().map(({ service }) => service.port);
			},
		},
	});

	docker.start("a", { hostPort: 8001 });
	await start();
	await clock.advanceAsync(30_000);
	expect([ports, entries()]).toEqual([[8001], []]);

	ready();
	await clock.advanceAsync(0);
	expect(entries()).toEqual(["host:a:80@8001"]);
});

test("announces that Docker is missing, also at the start, and that the registry refuses a service", async () => {
	const status = createStatus();
	let overview: () => Overview | undefined = () => undefined;

	const onRunning = (read: () => Overview) => {
		overview = read;
	};

	const { docker, backend, clock, start, entries } = setUp({ status, onRunning, waitsForDocker: true });
	const after = async (change: () => void) => {
		change();
		await clock.advanceAsync(11_000);
		const { Ready, Problems = [] } = buildAnnouncedState([{ status, overview }]);
		return [Ready, ...Problems.map(({ Code, Text }) => `${Code}: ${Text}`)];
	};

	docker.start("a");
	docker.failing = "everything";
	backend.mode = "refusing";
	await start();
	expect(await after(() => {})).toEqual([
		false,
		expect.stringMatching(/^docker-unreachable: cannot reach Docker.*cannot be/),
	]);
	expect(await after(() => Object.assign(docker, { failing: "nothing" }))).toEqual([
		false,
		"registration-refused: the registry rejected the service host:a:80: 400",
	]);
	expect(await after(() => Object.assign(backend, { mode: "up" }))).toEqual([true]);
	expect(await after(() => Object.assign(docker, { failing: "everything" }))).toEqual([
		false,
		expect.stringContaining("services stay"),
	]);
	expect(entries()).toHaveLength(1);
});

test("a container that exits loses its service, even if Docker responds to no inspection", async () => {
	const { docker, clock, start, entries } = setUp();
	docker.start("a");
	await start();

	docker.failing = "inspections";
	// Docker disconnects a container just before it reports the exit.
	docker.leaveNetworks("a");
	docker.die("a");
	await clock.advanceAsync(0);
	expect(entries()).toEqual([]);

	docker.failing = "nothing";
	docker.start("a");
	await clock.advanceAsync(0);
	expect(entries()).toHaveLength(1);
});

describe("a container in the network of another one", () => {
	async function startBehindVpn() {
		const world = setUp({ mapServices: createServiceSource(noTags, { ...mapping, internal: true }) });
		world.docker.start("vpn");
		world.docker.start("app", { draft: { networkMode: "container:vpn" } });
		world.docker.start("sidecar", { draft: { networkMode: "container:app" } });
		await world.start();
		expect(world.entries()).toHaveLength(3);
		return world;
	}

	test.each([false, true])("loses its address when the owner stops (lost event: %s)", async (silent) => {
		const { docker, clock, entries } = await startBehindVpn();
		docker.die("vpn", { silent });
		await clock.advanceAsync(silent ? 15_000 : 0);
		expect(entries()).toEqual([]);

		docker.start("vpn", { draft: { startedAt: "2026-11-21T16:00:00Z" } });
		await clock.advanceAsync(15_000);
		expect(entries()).toEqual(["host:vpn:80@80"]);
	});

	test("loses its address when the owner stops, even if Docker responds to no inspection", async () => {
		const { docker, clock, entries } = await startBehindVpn();
		docker.failing = "inspections";
		docker.leaveNetworks("vpn");
		docker.die("vpn");
		await clock.advanceAsync(0);
		expect(entries()).toEqual([]);
	});

	test("loses its address when the owner leaves its network", async () => {
		const { docker, clock, entries } = await startBehindVpn();
		docker.leaveNetworks("vpn");
		await clock.advanceAsync(0);
		expect(entries()).toEqual([]);
	});
});

describe("containers that Docker cannot inspect", () => {
	/** Inspections of the containers in `broken` fail after `delayMs`. */
	function setUpBroken(names: readonly string[], delayMs: number) {
		const status = createStatus();
		const world = setUp({ status });
		const broken = new Set(names);

		const inspect = world.docker.inspect.bind(world.docker);
		world.docker.inspect = async (id) => {
			if (!broken.has(id)) return inspect(id);
			await pause(delayMs, world.clock);
			throw new DiscoError("DOCKER_UNREACHABLE", "no response");
		};
		for (const name of names) world.docker.start(name);

		const problems = async (afterMs: number) => {
			await world.clock.advanceAsync(afterMs);
			return buildAnnouncedState([{ status, overview: () => undefined }]).Problems?.map(({ Code }) => Code);
		};
		return { ...world, broken, problems };
	}

	test.each(["recovers", "stops"])("are a problem until the container %s", async (end) => {
		const { docker, start, broken, problems } = setUpBroken(["a"], 10);
		await start();
		expect([await problems(100), await problems(60_000)]).toEqual([["inspection-failed"], ["inspection-failed"]]);

		if (end === "stops") docker.die("a");
		else broken.clear();
		expect(await problems(11_000)).toEqual([]);
	});

	test("do not delay the others if they hang", async () => {
		const hung = Array.from({ length: 20 }, (_, at) => `hung${at}`);
		const { docker, backend, clock, start, entries, problems } = setUpBroken(hung, 30_000);
		const gone = toRegistryEntry(registration("gone", 9));
		backend.entries.set(gone.key, gone);
		docker.start("a", { hostPort: 8001 });
		await start();
		await clock.advanceAsync(2_000);
		expect(entries()).toEqual(["host:a:80@8001"]);
		expect(await problems(40_000)).toEqual(["inspection-failed"]);

		for (let second = 0; second < 70; second++) {
			docker.start(`b${second}`, { hostPort: 9000 + second });
			await clock.advanceAsync(1_000);
			expect(entries()).toHaveLength(second + 2);
		}
	});
});
