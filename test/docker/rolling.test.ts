import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { startCrowd, withoutStreams } from "../support/crowd/index.ts";
import { background, eventually, outcome, succeed } from "../support/programs.ts";
import {
	answeringExactly,
	apiHost,
	compose,
	composeDown,
	composeEnvironment,
	curl,
	healthy,
	servingInstances,
} from "./compose-project.ts";

// Replaces, drains and kills the demo's containers under load. After the stop signal, the registrator updates the
// catalog and the load balancer sends no more requests. The container exits when its open requests are done, and leaves
// the catalog.

const isExploring = process.env["DISCO_EXPLORE"] === "1";
/** Each pass replaces the two containers of `api`. */
const passes = isExploring ? 50 : 1;
const perSecond = 300;

const site = "127.0.0.1:8080";
const through = (path: string) => ["-sS", "-H", `Host: ${apiHost}`, `http://${site}${path}`];
const containers = async () => (await compose("ps", "--format", "{{.Name}}", "api")).trim().split("\n").filter(Boolean);
const hostOf = async (container: string) =>
	(await succeed("docker", ["inspect", "-f", "{{.Config.Hostname}}", container])).trim();
const catalogHas = async (container: string) =>
	(await curl("http://127.0.0.1:8500/v1/catalog/service/api")).includes(`:${container}:`);
const drains = async () => (await compose("logs", "registrator")).match(/ draining=true/g)?.length ?? 0;
const workersStarted = async () => (await compose("logs", "haproxy")).match(/New worker \(\d+\) forked/g)?.length ?? 0;
const rolling = (environment: Readonly<Record<string, string>> = {}) =>
	outcome("sh", ["examples/rolling/rolling.sh", "api"], {
		env: { ...composeEnvironment, ...environment },
		timeoutMs: 180_000,
	});

/** Begins a download through HAProxy that takes a few seconds, and returns the container that serves it. */
async function beginDownload(seconds: number) {
	const download = background("curl", ["-N", "-f", "--max-time", "60", ...through(`/slow?seconds=${seconds}`)]);
	const host = await eventually("the download begins", () => /^(\S+) 1\//.exec(download.output())?.[1]);
	for (const container of await containers()) if ((await hostOf(container)) === host) return { download, container };
	throw new Error(`no container has the name ${host}`);
}

describe("containers of the demo under load", () => {
	beforeAll(async () => {
		await compose("up", "--no-build", "-d", "api", "haproxy");
	});
	// Also starts containers that a failed test has stopped.
	beforeEach(async () => {
		if ((await containers()).length < 2) await compose("up", "--no-build", "-d", "--no-recreate", "api");
		await answeringExactly(2);
	});
	afterAll(async () => {
		await outcome("docker", ["rm", "-f", "disco-gated"]);
		await composeDown();
	});

	it(
		`${2 * passes} containers are replaced by examples/rolling: no request fails`,
		async () => {
			const first = await containers();
			const workersBefore = await workersStarted();
			const sites = [{ url: `http://${apiHost}/`, address: site }];
			const crowd = await startCrowd({ sites, kinds: withoutStreams, perSecond, openMax: 64 });
			onTestFinished(async () => void (await crowd.stop()));

			for (let pass = 0; pass < passes; pass++) {
				const { exitCode, stdout, stderr } = await rolling();
				expect(exitCode, stdout + stderr).toBe(0);
				expect(stdout.match(/ replaced /g)).toHaveLength(2);
			}

			const report = await crowd.stop();
			console.log(`${2 * passes} containers replaced:`, JSON.stringify(report));
			expect(report.failures, report.details).toEqual({});
			expect(report.instances).toHaveLength(2 + 2 * passes);

			// All changes were made through HAProxy's Runtime API, without a reload.
			expect(await workersStarted()).toBe(workersBefore);
			const last = await containers();
			expect(last).toHaveLength(2);
			expect(first.filter((name) => last.includes(name))).toEqual([]);
		},
		isExploring ? 1_800_000 : 300_000,
	);

	it("a long download continues while its server drains, and that server gets no new request", async () => {
		const { download, container } = await beginDownload(6);
		const stopped = succeed("docker", ["stop", "-t", "30", container]);
		await eventually("readers see it leave", async () => (await healthy()).length === 1);
		// The container stays in the catalog until it has exited, and the others serve the requests.
		expect(await catalogHas(container)).toBe(true);
		const others = await answeringExactly(1);
		expect(others).not.toContain(await hostOf(container));
		expect(await download.exited).toMatchObject({ code: 0 });
		expect(download.output()).toMatch(/ 60\/60\n$/);
		await stopped;
		await eventually("it leaves the catalog", async () => !(await catalogHas(container)));
		expect(await drains()).toBeGreaterThan(0);
		await succeed("docker", ["start", container]);
	});

	it("docker kill -s KILL breaks open requests, and the other server handles new ones", async () => {
		const { download, container } = await beginDownload(20);
		const drainsBefore = await drains();
		await succeed("docker", ["kill", "-s", "KILL", container]);
		expect((await download.exited).code).not.toBe(0);
		expect(download.output()).not.toContain("200/200");
		await eventually("it leaves the catalog", async () => !(await catalogHas(container)));
		expect(await drains()).toBe(drainsBefore);
		// Requests to the killed container's address do not fail either, because HAProxy retries them on another server.
		await answeringExactly(1);
		await succeed("docker", ["start", container]);
	});

	it("HEALTHCHECK: a starting container gets no requests", async () => {
		const health = ["--health-cmd", "cat /tmp/ready", "--health-interval", "500ms", "--health-retries", "100"];
		const options = ["-d", "--name", "disco-gated", "-e", "SERVICE_5000_NAME=api", ...health];
		const host = (await succeed("docker", ["run", ...options, "disco-demo-api"])).trim().slice(0, 12);
		await eventually("it is known", () => catalogHas("disco-gated"));
		expect(await servingInstances(10)).not.toContain(host);
		await succeed("docker", ["exec", "disco-gated", "touch", "/tmp/ready"]);
		await eventually("it answers", async () => (await servingInstances(6)).has(host));
		await succeed("docker", ["stop", "disco-gated"]);
		await succeed("docker", ["rm", "disco-gated"]);
	});

	it("a new container that does not become healthy is removed, and the remaining ones stay", async () => {
		const before = await containers();
		// Use a different image from the running containers, to simulate a broken release.
		const { exitCode, stderr } = await rolling({ DISCO_API_IMAGE: "busybox:static", PATIENCE: "3" });
		expect(stderr).toMatch(/was not healthy within 3 s and was removed; the old containers continue to run/);
		expect(exitCode).toBe(1);
		expect(await containers()).toEqual(before);
		await answeringExactly(2);
	});
});
