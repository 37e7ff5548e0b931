import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { createServiceSource } from "../mapping/service-source.ts";
import { createStatus } from "../report/status.ts";
import { runOnce } from "../sync/once.ts";
import { runSync, type SyncOptions } from "../sync/sync.ts";
import { fakeBackend } from "../testing/fake-backend.ts";
import { plainMapping } from "../testing/mapping.ts";
import { createPolledSource, createSourceReader, parseSource } from "./index.ts";

// A source that fails or returns invalid data never causes a deregistration, and a damaged part affects only its own
// service.

let dir: string;
beforeEach(async () => {
	dir = await mkdtemp(join(tmpdir(), "disco-damage-"));
});
afterEach(() => rm(dir, { recursive: true }));

const put = (name: string, content: string | Buffer) => writeFile(join(dir, name), content);
const service = (port: number, more: object = {}) => ({ image: "web", network_mode: "host", expose: [port], ...more });

function optionsFor(text: string, reconcileMs = 10_000) {
	const source = parseSource(text);
	if (source.kind === "docker") throw new Error("Docker is not read from files");
	const lines: string[] = [];
	const backend = fakeBackend();
	const options: SyncOptions = {
		docker: createPolledSource("test", createSourceReader(source, { PATH: `${dir}:/usr/bin:/bin` }), nodeClock),
		backend,
		clock: nodeClock,
		logger: createLogger({ level: "info", clock: nodeClock, write: (line) => void lines.push(line) }),
		mapServices: createServiceSource({ render: async () => "" }, plainMapping),
		owner: "host",
		deregistration: "always",
		resyncMs: 0,
		refreshMs: 0,
		reconcileMs,
		cleanup: false,
		retry: { attempts: 0, intervalMs: 1 },
		status: createStatus(),
		waitsForDocker: false,
		dry: false,
	};

	return { options, backend, lines, ids: () => [...backend.entries.keys()].sort() };
}

/** Returns the number of problems that a run could not correct, or the error that stopped it. */
const once = (options: SyncOptions) => runOnce(options, new AbortController().signal).catch((error: unknown) => error);

const compose = (services: object) => JSON.stringify({ name: "shop", services });
const both = { a: service(1), b: service(2) };

const wholes: Readonly<Record<string, readonly [string, () => Promise<void>, readonly string[]]>> = {
	compose: ["c.yaml", () => put("c.yaml", compose(both)), ["host:shop-a-1:1", "host:shop-b-1:2"]],
	exec: ["printed", () => put("printed", JSON.stringify(both)), ["host:a:1", "host:b:2"]],
	systemd: [
		"units",
		async () => {
			await put("systemctl", `#!/bin/sh\nexec cat '${dir}/units'\n`);
			await chmod(join(dir, "systemctl"), 0o755);
			const unit = (id: string, port: number) =>
				`Id=${id}.service\nActiveState=active\nEnvironment=SERVICE_${port}_NAME=web\n`;
			await put("units", `${unit("a", 1)}\n${unit("b", 2)}`);
		},
		["host:a:1", "host:b:2"],
	],
};

describe.each(Object.entries(wholes))("%s", (kind, [file, prepare, expected]) => {
	test.each([
		["is missing", undefined],
		["is empty", kind === "systemd" ? undefined : ""],
		["is full of zero bytes", Buffer.alloc(100)],
		["is half written", '{"a": {"image": "we'],
		["is in Latin-1", Buffer.from('{"a":{"image":"J\xf6rg"}}', "latin1")],
		["is a page of an error", "<html><body>502 Bad Gateway</body></html>\n"],
		["is a list", "[1, 2]\n"],
		["is null", "null\n"],
	])("if its input %s, nothing changes and the run fails", async (_, damaged) => {
		await prepare();
		const path = { compose: `compose=${dir}/c.yaml`, exec: `exec=cat '${dir}/printed'`, systemd: "systemd" }[kind];
		const { options, ids } = optionsFor(path ?? "");
		expect(await once(options)).toBe(0);
		expect(ids()).toEqual(expected);
		if (damaged === undefined) await rm(join(dir, file));
		else await put(file, damaged);
		const result = await once(options);
		expect(result).toMatchObject({ code: expect.stringMatching(/^SOURCE_/) });
		expect(ids()).toEqual(expected);
	});
});

describe("a directory", () => {
	test.each([
		["is empty", ""],
		["is full of zero bytes", Buffer.alloc(100)],
		["is half written", '{"image": "we'],
		["names another container and is half written", '{"container_name": "x", "image": "we'],
		["is in Latin-1", Buffer.from('{"image":"J\xf6rg"}', "latin1")],
		["is a list", "[1]"],
		["has a port that does not exist", '{"expose": [70000]}'],
	])("a file that %s affects only its own service, whose entry stays", async (_, damaged) => {
		const { options, ids, lines } = optionsFor(`dir=${dir}`);
		await put("a.json", JSON.stringify(service(1)));
		await put("b.json", JSON.stringify(service(2)));
		expect(await once(options)).toBe(0);
		await put("a.json", damaged);
		await put("b.json", JSON.stringify(service(3)));
		await put("c.json", JSON.stringify(service(4)));
		expect(await once(options)).toBe(1);
		expect(ids()).toEqual(expect.arrayContaining(["host:a:1", "host:b:3", "host:c:4"]));
		expect(lines.filter((line) => line.includes("[WARN]"))).toEqual([expect.stringContaining(`${dir}/a.json`)]);
	});

	test("an entry stays if the file that named its container is damaged", async () => {
		await put("a.json", JSON.stringify(service(1, { container_name: "x" })));
		const { options, backend } = optionsFor(`dir=${dir}`);
		expect(await once(options)).toBe(0);
		await put("a.json", '{"container_name": "x", ');
		// A registrator that starts now has no information from earlier runs.
		const next = optionsFor(`dir=${dir}`);
		expect(await once({ ...next.options, backend })).toBe(1);
		expect([...backend.entries.keys()]).toEqual(["host:x:1"]);
	});

	test("an empty directory means that nothing runs, but a missing one is an error", async () => {
		await put("a.json", JSON.stringify(service(1)));
		const { options, ids } = optionsFor(`dir=${dir}`);
		await once(options);
		await rm(join(dir, "a.json"));
		expect(await once(options)).toBe(0);
		expect(ids()).toEqual([]);
		const missing = optionsFor(`dir=${dir}/none`);
		expect(await once(missing.options)).toMatchObject({ code: "SOURCE_UNREADABLE" });
	});
});

test("a running registrator logs a typing error once, changes nothing, and uses the corrected file", async () => {
	await put("c.yaml", compose(both));
	const { options, ids, lines } = optionsFor(`compose=${dir}/c.yaml`, 100);
	const stop = new AbortController();
	const running = runSync(options, stop.signal);
	await expect.poll(ids, { timeout: 20_000 }).toEqual(["host:shop-a-1:1", "host:shop-b-1:2"]);

	await put("c.yaml", compose(both).replace("services", "service"));
	const problems = () => lines.filter((line) => line.includes('did you mean "services"?'));
	await expect.poll(problems, { timeout: 20_000 }).not.toEqual([]);

	await put("c.yaml", compose({ a: service(1), b: { ...service(3), image: `$${"{NONE:?reason}"}` } }));
	const reasons = () => lines.filter((line) => line.includes("the required variable NONE is not set: reason"));
	await expect.poll(reasons, { timeout: 20_000 }).not.toEqual([]);
	expect(ids()).toEqual(["host:shop-a-1:1", "host:shop-b-1:2"]);

	await put("c.yaml", compose({ b: service(3) }));
	await expect.poll(ids, { timeout: 20_000 }).toEqual(["host:shop-b-1:3"]);
	expect(problems().length).toBeLessThan(4);
	expect(reasons()).toHaveLength(1);

	stop.abort();
	await running;
});
