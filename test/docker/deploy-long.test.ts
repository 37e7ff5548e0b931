import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { createClient } from "../../client/index.ts";
import { recentCounts } from "../../deploy/plan/readings.ts";
import { applicationMount } from "../support/application.mjs";
import { printExcused } from "../support/excuses.ts";
import { eventually, outcome, succeed, whileRunning } from "../support/programs.ts";
import { checkContract, startReal, startSimulated } from "./deploy-contract.ts";
import { type DeployProject, openStream, relayDocker } from "./deploy-project.ts";
import {
	afterMigration,
	expectComposeAgrees,
	migration,
	newProject,
	prints,
	timeoutMs,
	useDeployMachine,
	visit,
} from "./deploy-steps.ts";

// Runs disco deploy with each kind of bad version, bad input and project.

const { machine, messages, isDraining } = useDeployMachine();
const noRoute = { SERVICE_5000_ROUTE: undefined };

async function readToken(): Promise<string> {
	return JSON.parse(await machine.docker("exec", "disco", "cat", "/data/agent/config/disco/profile.json")).token;
}

/** Visits a site until the balancer's history, from which a deployment takes its baseline, has the requests. */
async function recordUsualTraffic(project: DeployProject): Promise<void> {
	const client = createClient({ address: "127.0.0.1:8500", token: await readToken() });
	onTestFinished(() => client.close());
	const route = `http://${project.name}.test`;

	const visitors = await visit(project);
	await eventually("the history has the requests", async () => {
		const report = await client.consumers.traffic({ Routes: [route], View: "summary" });
		return recentCounts(report, route).Responses >= 20;
	});
	expect(await visitors.failures()).toEqual({});
}

it.each([
	["simulated", startSimulated],
	["real", startReal],
])("the %s Docker keeps the contract for health checks and restarts", (_, start) => checkContract(start), timeoutMs);

// This project comes first, because the routes of removed projects count as down for ten minutes.
it(
	"holds requests through a slow stop and start with open streams, and through the rollback of a hang",
	async () => {
		const shop = newProject("slow");
		const fields = {
			environment: { STOP_MS: "8000", START_MS: "20000" },
			stop_grace_period: "20s",
			volumes: [applicationMount, "/anonymous"],
		};
		shop.write({ web: shop.web("one", fields) });
		await shop.deploy();
		const crowd = await shop.visit(["127.0.0.1"], { kinds: ["post", "fresh"], perSecond: 5, patienceMs: 180_000 });
		onTestFinished(async () => void (await crowd.stop()), timeoutMs);
		const endStream = await openStream("slow.test");

		shop.write({ web: shop.web("two", fields) });
		const run = shop.start();
		const readStatus = async () =>
			(await outcome(...machine.command("docker", "exec", "disco", "disco", "status", "-format=json"))).stdout;
		await whileRunning([run], "the status", async () => (await readStatus()).includes('"route-updating"'), 90_000);
		expect(await run.exited, run.output()).toMatchObject({ code: 0 });
		await endStream();

		shop.write({ web: shop.web("hangs", fields) });
		expect(await shop.failToDeploy("-timeout=40s")).toMatch(/fails its probe.*Rolled back.*No route is down/s);
		expect((await crowd.stop()).failures).toEqual({});
		expect(messages.filter((body) => body.includes("slow.test") && !body.includes("deployment of slow"))).toEqual([]);
	},
	timeoutMs,
);

it(
	"rolls back each kind of bad version",
	async () => {
		const shop = newProject("bad");
		shop.write({ web: shop.web("one") });
		await shop.deploy();
		const first = await shop.containers();
		// Without earlier responses to compare with, a request may hang for 30 seconds instead of 5.
		await recordUsualTraffic(shop);

		const update = { monitor: "1m" };
		const healthcheck = { test: "echo not well; exit 1", interval: "200ms", retries: 2 };
		for (const [web, cause, failuresMax] of [
			[shop.web("fails", { update }), /GET \/ returns 500 \(before the deployment: 200/, 0],
			[shop.web("posts-fail", { update }), /returned 5xx for \d+ of \d+ requests/, 20],
			[shop.web("hangs", { update }), /fails its probe/, 0],
			[shop.web("posts-hang", { update }), /unanswered/, 150],
			[shop.web("deaf"), /does not listen after 8 s/, 0],
			[shop.web("two", { healthcheck }), /is unhealthy.*not well/s, 0],
			[shop.web("two", { command: ["nothing"] }), /Compose failed to start web|exited/, 0],
			[shop.web("two", { environment: noRoute }), /has no route/, 0],
			[shop.web("two", { environment: { SERVICE_5000_ROUTE_LIMIT: "many" } }), /is not used.*LIMIT/s, 0],
		] as const) {
			const visitors = await visit(shop);
			shop.write({ web });
			const output = await shop.failToDeploy("-timeout=8s");
			expect(output).toMatch(cause);
			expect(await shop.containers()).toEqual(first);
			const { failed } = await visitors.stop();
			expect(failed, output).toBeLessThanOrEqual(failuresMax);
			printExcused("broken page", failed);
		}
	},
	timeoutMs,
);

it(
	"moves sticky clients, waits for requests from before a reload, and makes a second run wait",
	async () => {
		const shop = newProject("sticky");
		const environment = { SERVICE_5000_ROUTE_STICKY: "true" };
		shop.write({ web: shop.web("one", { environment }) });
		await shop.deploy();
		const [visitors, endStream] = [await visit(shop), await openStream("sticky.test")];

		// The new option reloads HAProxy.
		const fields = {
			stop_grace_period: "5m",
			pre_stop: [{ command: ["sh", "-c", "exit $$CODE"], environment: { CODE: "7" } }],
		};
		shop.write({
			web: shop.web("two", { ...fields, environment: { ...environment, SERVICE_5000_ROUTE_COMPRESS: "true" } }),
		});
		const first = shop.start();
		await prints(first, /watched/);
		await visitors.get("two");

		const second = shop.start();
		await prints(second, /Waiting for the deployment of sticky that .+@.+ began/);
		expect(await endStream()).toBe(true);
		expect(await Promise.all([first.exited, second.exited])).toMatchObject([{ code: 0 }, { code: 0 }]);
		expect(first.output()).toContain("pre_stop of sticky-web-1 exited with code 7");
		expect(second.output()).toContain("Everything is up to date");
		expect(await visitors.failures()).toEqual({});
	},
	timeoutMs,
);

it(
	"runs pre_stop once when it stops first, and only warns if the hook fails",
	async () => {
		const shop = newProject("hook");
		const pre_stop = [{ command: ["sh", "-c", "echo ran >>/data/hook; exit 7"] }];
		const fields = { pre_stop, volumes: [applicationMount, "data:/data"] };
		const write = (version: string) => shop.write({ web: shop.web(version, fields) }, { volumes: { data: {} } });
		write("one");
		await shop.deploy();

		write("two");
		expect(await shop.deploy()).toMatch(/stop first.*pre_stop of hook-web-1 exited with code 7/s);
		expect(await shop.docker("exec", "hook-web-1", "cat", "/data/hook")).toBe("ran\n");
	},
	timeoutMs,
);

it(
	"stops first without losing data, and says when the site is down",
	async () => {
		const shop = newProject("data");
		const fields = {
			volumes: [applicationMount, "/anonymous", "named:/named"],
			configs: [{ source: "text", target: "/new/dir/text" }],
		};
		const write = (version: string, update = {}) =>
			shop.write(
				{ web: shop.web(version, { ...fields, update, image: "deploy-data", build: "." }) },
				{ volumes: { named: { labels: { version } } }, configs: { text: { content: version } } },
			);
		const dockerfile = (label: string) =>
			writeFileSync(join(shop.directory, "Dockerfile"), `FROM node:24-trixie-slim\nVOLUME /image\nLABEL v=${label}\n`);
		const shell = (script: string) => shop.docker("exec", "data-web-1", "sh", "-c", script);
		const files = () => shell("cat /anonymous/x /named/x /image/x /new/dir/text");
		const imageId = () => shop.docker("inspect", "--format={{.Image}}", "data-web-1");

		write("one");
		dockerfile("1");
		await shop.deploy("-build");
		await shell("printf a >/anonymous/x; printf n >/named/x; printf i >/image/x");
		const [visitors, firstImage] = [await visit(shop), await imageId()];

		write("crashes");
		dockerfile("2");
		expect(await shop.failToDeploy("-build")).toMatch(/stop first, because .* anonymous volume.*Rolled back/s);
		expect([await files(), await imageId()]).toEqual(["anione", firstImage]);

		write("two");
		await shop.deploy();
		await visitors.get("two");
		expect(await visitors.failures()).toEqual({});

		write("crashes", { failure_action: "pause" });
		expect(await shop.failToDeploy()).toMatch(/data.test is down.*run: disco deploy\n$/);
		await shop.failToDeploy();
		write("three");
		await shop.deploy();
		expect(await files()).toBe("anithree");
	},
	timeoutMs,
);

it(
	"runs a migration first, rolls back across services, and follows failure_action",
	async () => {
		const shop = newProject("whole");
		const write = (script: string, api: string, web: string, update = {}) =>
			shop.write({
				migrate: migration(script),
				api: shop.web(api, { environment: { SERVICE_5000_ROUTE: "http://api.test" }, depends_on: afterMigration }),
				queue: shop.web(api, { environment: noRoute, depends_on: afterMigration }),
				sidecar: {
					...migration("sleep 999"),
					network_mode: "service:queue",
					deploy: { update_config: { monitor: "1s" } },
				},
				web: shop.web(web, { update, depends_on: ["api", "sidecar"], links: ["api"] }),
			});
		write("true", "one", "one");
		await shop.deploy();
		await expectComposeAgrees(shop);
		const visitors = await visit(shop);

		write("echo no such column; exit 1", "two", "two");
		expect(await shop.failToDeploy()).toMatch(/no such column.*api: whole-api-1 .* untouched/s);
		expect((await shop.failToDeploy()).match(/no such column/g)).toHaveLength(1);

		write("true", "two", "crashes");
		expect(await shop.failToDeploy()).toMatch(
			/api: whole-api-1 \S+ running\); rolled back.*sidecar: .* running\); rolled back.*Rolled back/s,
		);
		expect(await shop.docker("exec", "whole-queue-1", "env")).toContain("VERSION=one");
		expect(await isDraining()).toBe(false);

		write("true", "one", "crashes", { failure_action: "pause" });
		expect(await shop.failToDeploy()).toMatch(/web: whole-web-1 .* whole-web-2 .*Paused/s);
		write("true", "one", "one");
		expect(await shop.deploy()).toContain("removed whole-web-2");
		expect(await visitors.failures()).toEqual({});

		write("true", "one", "crashes", { failure_action: "continue" });
		expect(await shop.failToDeploy()).toMatch(/removed whole-web-1.*Deployed, although/s);
	},
	timeoutMs,
);

it(
	"holds and restarts the project's own proxy, renames a service, and removes orphans",
	async () => {
		const shop = newProject("proxy");
		const config =
			"defaults\n mode http\n timeout client 1m\n timeout server 1m\n timeout connect 1s\nlisten all\n bind :5000\n server web web:5000\n";
		writeFileSync(join(shop.directory, "haproxy.cfg"), config);
		const front = {
			image: "haproxy:3.2-trixie",
			command: ["haproxy", "-f", "/haproxy.cfg"],
			stop_signal: "SIGKILL",
			volumes: ["./haproxy.cfg:/haproxy.cfg:ro"],
			environment: { SERVICE_5000_ROUTE: "http://proxy.test" },
			depends_on: ["web"],
		};
		const behind = (version: string, update = {}) => ({
			web: shop.web(version, { environment: noRoute, update }),
			front,
		});
		shop.write(behind("one"));
		await shop.deploy();
		const visitors = await visit(shop);

		shop.write(behind("fails"));
		expect(await shop.failToDeploy()).toMatch(/proxy.test fails with the new web.*Rolled back/s);

		shop.write(behind("two", { order: "start-first" }));
		expect(await shop.deploy()).toContain("restarting proxy-front-1, because the address of web has changed");
		await visitors.get("two");

		shop.write({ site: shop.web("three") });
		expect(await shop.deploy()).toMatch(/no service for proxy-web-2.*takes over from front/s);
		await visitors.get("three");
		await shop.deploy("-remove-orphans");

		shop.write({ last: shop.web("four", { update: { order: "stop-first" } }) });
		expect(await shop.deploy()).toContain("takes over from site");
		await visitors.get("four");
		expect(await shop.containers()).toEqual([expect.stringContaining("proxy-last-1")]);
		expect(await visitors.failures()).toEqual({});
	},
	timeoutMs,
);

it(
	"restores a container together with those in its network",
	async () => {
		const shop = newProject("shared");
		const write = (version: string) =>
			shop.write({
				vpn: shop.web(version, { environment: noRoute }),
				web: shop.web("one", { network_mode: "service:vpn" }),
			});
		write("deaf");
		await shop.deploy();

		write("crashes");
		expect(await shop.failToDeploy()).toMatch(/restoring shared-vpn-1.*moving shared-web-1.*Rolled back/s);
		await (await visit(shop)).get("one");
	},
	timeoutMs,
);

it(
	"changes nothing after bad input or in a dry run, and scales without a failed request",
	async () => {
		const shop = newProject("input");
		shop.write({ web: shop.web("one") });
		await shop.deploy();
		const [visitors, first, web] = [await visit(shop), await shop.containers(), shop.web("two")];
		writeFileSync(join(shop.directory, ".env"), "PASSWORD=hunter2\n");
		writeFileSync(join(shop.directory, "wrong.env"), 'A="hunter3\nB=hunter4\n');
		const own = `-H=${process.env["DOCKER_HOST"]}`;

		for (const [services, words, cause, more] of [
			[{ web: { ...web, imagee: "x" } }, [], /imagee/],
			[{ web: { ...web, ports: ["$PASSWORD:80"] } }, [], /PASSWORD/],
			[{ web: { ...web, env_file: "wrong.env" } }, [], /wrong\.env/],
			[{ web: shop.web("two", { update: { failure_action: "undo" } }) }, [], /failure_action must be one of/],
			[{ web, worker: { image: "127.0.0.1:1/missing" } }, [], /failed to pull/],
			[{ web, worker: { image: "missing", pull_policy: "never" } }, [], /image missing of worker is missing/],
			[{ web: { ...web, volumes: ["./missing.mjs:/app.mjs:ro"] } }, [], /missing\.mjs, which does not exist/],
			[{ web }, ["wbe"], /no such service: wbe/],
			[{ web }, [own, `-H=unix://${shop.directory}/none.sock`], /cannot reach unix:/],
			[{ web }, [own, own], /the same machine/],
			[{ web }, [], /network input_default has changed/, { networks: { default: { labels: { a: "b" } } } }],
		] as const) {
			shop.write(services, more);
			const output = await shop.failToDeploy(...words);
			expect(output).toMatch(cause);
			expect(output).not.toContain("hunter");
		}

		shop.write({ web });
		expect(JSON.parse(await shop.deploy("-dry-run", "-format=json"))).toMatchObject({
			Outcome: "planned",
			Services: [{ Action: "start-first" }],
		});
		expect(await shop.containers()).toEqual(first);

		const token = await readToken();
		for (const replicas of [3, 1]) {
			shop.write({ web: shop.web("one", { replicas }) });
			await shop.deploy("-http-addr=127.0.0.1:8500", `-token=${token}`);
			expect(await shop.containers()).toHaveLength(replicas);
		}
		expect(await shop.containers()).toEqual(first);
		expect(await visitors.failures()).toEqual({});
	},
	timeoutMs,
);

it(
	"keeps a drained container out of rotation while the registrator compares, and awaits a migration's retry",
	async () => {
		const shop = newProject("lease");
		// The hook outlasts the registrator's interval, and fails if a request arrives meanwhile.
		const pre_stop = [{ command: ["sh", "-c", "rm /deliveries; sleep 27; test ! -e /deliveries"] }];
		const fields = { pre_stop, depends_on: afterMigration, environment: { DELIVERIES: "/deliveries" } };
		const migrate = { ...migration("echo >>/tries; test $$(wc -l </tries) -ge 5"), restart: "on-failure" };
		shop.write({ migrate, web: shop.web("one", fields) });
		await shop.deploy();
		const visitors = await visit(shop);

		shop.write({ migrate, web: shop.web("two", fields) });
		expect(await shop.deploy()).not.toContain("pre_stop");
		expect(await visitors.failures()).toEqual({});

		shop.write({ web: shop.web("three") });
		const [endStream, killed] = [await openStream("lease.test"), shop.start()];
		await whileRunning([killed], "the draining", isDraining, 90_000);
		await killed.stop("SIGKILL");
		await endStream();
		await eventually("the maintenance expires", async () => !(await isDraining()), 90_000);
	},
	timeoutMs,
);

it(
	"starts the service again if the connection is lost between stop and start",
	async () => {
		const shop = newProject("cut");
		const environment = { STOP_MS: "5000", SERVICE_5000_ROUTE_HOLD: "30s" };
		const fields = { environment, volumes: [applicationMount, "/anonymous"] };
		shop.write({ web: shop.web("one", fields) });
		await shop.deploy();
		await shop.docker("exec", "cut-web-1", "touch", "/anonymous/x");
		const [visitors, first] = [await visit(shop), await shop.containers()];

		shop.write({ web: shop.web("two", fields) });
		const socket = join(shop.directory, "relay.sock");
		const relay = await relayDocker(socket);
		const events = ["events", `--since=${Date.now() / 1_000}`, "--until=0s", "--filter=event=kill"];
		const run = shop.start(`-H=unix://${socket}`);
		await whileRunning([run], "the stop signal", async () => (await shop.docker(...events)) !== "", 90_000);
		relay.cut();
		expect(await run.exited).toMatchObject({ code: 1 });

		await eventually("the successor is removed", async () => (await shop.containers()).join() === first.join(), 90_000);
		await (await visit(shop)).get("one");
		expect(await shop.deploy()).toContain("Continuing the unfinished deployment");
		await visitors.get("two");
		expect(await shop.docker("exec", "cut-web-1", "ls", "/anonymous")).toContain("x");
		expect(await visitors.failures()).toEqual({});
	},
	timeoutMs,
);

it(
	"keeps the releases when the manual's command removes old images, and warns of an ignored stop signal",
	async () => {
		const shop = newProject("prune");
		const listImages = async () =>
			(await shop.docker("images", "--format={{.Repository}}:{{.Tag}}")).trim().split("\n");

		// A container protects each image that other tests need.
		for (const image of (await listImages()).filter((name) => !name.includes("<none>"))) {
			const id = (await shop.docker("create", image, "true")).trim();
			onTestFinished(async () => void (await succeed("docker", ["rm", "-v", id])));
		}

		const fields = { build: ".", stop_signal: "SIGWINCH", stop_grace_period: "1s", update: { order: "stop-first" } };
		for (const number of [1, 2, 3, 4]) {
			writeFileSync(join(shop.directory, "Dockerfile"), `FROM node:24-trixie-slim\nLABEL prune=${number}\n`);
			shop.write({ web: shop.web("one", { ...fields, image: `prune:${number}` }) });
			expect((await shop.deploy("-build")).includes("1 s after its stop signal")).toBe(number > 1);
		}

		const [, command = ""] =
			/### Remove old images.*?```bash(.*?)```/s.exec(readFileSync("docs/reference/deploy.md", "utf8")) ?? [];
		await succeed("sh", ["-c", command]);
		expect((await listImages()).filter((name) => name.startsWith("prune:")).sort()).toEqual([
			"prune:2",
			"prune:3",
			"prune:4",
		]);
		expect(await shop.rollBack()).toContain("prune:4 -> prune:3");
	},
	timeoutMs,
);
