import { once } from "node:events";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { freePort, startAgent, type TestAgent } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies, testsHaproxiesBetween } from "../support/balancer.ts";
import { programPath } from "../support/tools.ts";
import {
	type Application,
	type BalancerOptions,
	newDir,
	register,
	startApplication,
	startBalancer,
	type TestBalancer,
} from "./support.ts";

const haproxy = {
	header: (name: string, value: string) => `http-after-response set-header ${name} ${value}\n`,
	include: (path: string) => `http-request deny if { path -f ${path} }\n`,
	refusing: "/\n",
};
const nginx = {
	header: (name: string, value: string) => `add_header ${name} ${value} always;\n`,
	include: (path: string) => `include ${path};\n`,
	refusing: "return 403;\n",
};
const variants = [
	...routeHaproxies().map((program) => ({ ...haproxy, kind: "haproxy", program })),
	...(testsHaproxiesBetween ? [] : [{ ...nginx, kind: "nginx", program: programPath("nginx") }]),
];

describe.each(variants)("a mistake costs only its own routes, with $program", ({ kind, program, ...lines }) => {
	const host = newHost();
	const dir = newDir();
	const partials = join(dir.path, "partials");
	const write = (name: string, text: string | Uint8Array) => writeFileSync(join(partials, name), text);
	const url = (name: string) => `http://${name}.test`;
	let agent: TestAgent;
	let application: Application;
	let balancer: TestBalancer;
	let options: BalancerOptions;
	const add = (name: string, more = {}) => register(agent.client, name, application, { route: url(name), ...more });
	const causes = async () => (await balancer.status()).Balancer?.Causes;
	const restart = async (more: Partial<BalancerOptions> = {}) => {
		await balancer.stop();
		balancer = await startBalancer({ ...options, ...more });
	};
	const wrongPartials = {
		keyword: ["http-respons x;\n", /does not recognize "http-respons"/],
		syntax: ["{{ if }}\n", /missing value for if/],
		field: ["# {{ .Hots }}\n", /Hots/],
		absent: ['# {{ key "no/such/key" }}\n', /waiting for kv.block\(no\/such\/key\)/],
	} as const;

	beforeAll(async () => {
		[agent, application] = await Promise.all([startAgent(host), startApplication(host, "a")]);
		mkdirSync(join(partials, "lists"), { recursive: true });
		await agent.client.kv.put("version", "one");
		write("good.tpl", lines.header("x-good", '{{ key "version" }}') + lines.include(join(partials, "lists/paths")));
		write("lists/paths", "");
		for (const [name, [text]] of Object.entries(wrongPartials)) write(`${name}.tpl`, text);
		await add("plain");
		for (const name of ["good", ...Object.keys(wrongPartials)]) await add(name, { route_use: name });
		const args = [`-kind=${kind}`, `-program=${program}`, `-partials=${partials}`];
		options = { host, agent: agent.httpAddress, dataDir: join(dir.path, "data"), args };
		balancer = await startBalancer(options);
	});
	afterAll(async () => {
		await balancer?.stop();
		await Promise.all([agent?.kill("SIGKILL"), application?.close()]);
		dir.remove();
	});

	test("starts with wrong partials, closes their routes and names the causes", async () => {
		await balancer.until(url("plain"), "a");
		expect((await balancer.until(url("good"), "a")).headers["x-good"]).toBe("one");
		for (const [name, [, reason]] of Object.entries(wrongPartials)) {
			expect([name, (await balancer.ask(url(name))).status]).toEqual([name, 503]);
			const report = await balancer.report(url(name), name);
			expect(report).toMatchObject({ State: "down", Cause: "invalid" });
			expect(report.Problems[0]).toContain(`the partial ${name}.tpl is invalid`);
			expect(report.Problems[0]).toMatch(reason);
		}
	});

	test("keeps loading other routes, and enables a route when its partial is fixed", async () => {
		await add("new", { route_header_x_new: "1" });
		await balancer.until(url("new"), "a");
		write("keyword.tpl", "");
		write("syntax.tpl", "");
		write("field.tpl", "");
		await agent.client.kv.put("no/such/key", "1");
		for (const name of Object.keys(wrongPartials)) {
			await balancer.until(url(name), "a");
			await balancer.report(url(name), name, ({ State }) => State === "ok");
		}
	});

	test("notices a change to any file in the directory", async () => {
		write("lists/paths", lines.refusing);
		await balancer.until(url("good"), 403);
	});

	test("keeps the previous text of a shared partial while it runs, and starts without the routes that it may protect", async () => {
		write("backend.tpl", lines.header("x-shared", "one"));
		await expect.poll(async () => (await balancer.ask(url("plain"))).headers["x-shared"]).toBe("one");
		write("backend.tpl", "http-respons x;\n");
		await expect
			.poll(causes)
			.toEqual([{ Code: "partial-invalid", Text: expect.stringContaining("its previous version") }]);

		await add("later", { route_compress: "true" });
		expect((await balancer.until(url("later"), "a")).headers["x-shared"]).toBe("one");
		await restart();
		expect((await balancer.ask(url("plain"))).status).toBe(503);
		expect((await balancer.report(url("plain"), "plain")).State).toBe("down");
		await expect.poll(causes).toEqual([{ Code: "partial-invalid", Text: expect.stringContaining("are disabled") }]);

		rmSync(join(partials, "backend.tpl"));
		await balancer.until(url("plain"), "a");
	});

	test("starts without a wrong global.tpl, which can protect routes only with nginx", async () => {
		write("global.tpl", "maxcon 5;\n");
		write("503.html", "x".repeat(200_000));
		await restart();
		await balancer.until(url("plain"), kind === "nginx" ? 503 : "a");
		await expect.poll(async () => (await causes())?.[0]?.Text).toContain('does not recognize "maxcon"');
		for (const name of ["global.tpl", "503.html"]) rmSync(join(partials, name));
	});

	test("names a port that another program has, and starts when it is free", async () => {
		const httpPort = await freePort(host);
		const previous = createServer((socket) => socket.destroy());
		await once(previous.listen(httpPort, host), "listening");
		await restart({ httpPort, startsWith: null, env: { DISCO_BALANCER_WAIT_FOR_PORTS: "true" } });
		const report = await balancer.report(url("plain"), "plain");
		expect(report).toMatchObject({ State: "down", Problems: [expect.stringContaining(`port ${httpPort} is in use`)] });
		expect(await causes()).toMatchObject([{ Code: "port-in-use" }]);
		previous.close();
		await balancer.until(url("plain"), "a");
		await expect.poll(causes).toEqual([]);
	});
});

test("the program ends if one of its loops fails, so that it is started again", async () => {
	const host = newHost();
	const dir = newDir();

	// No real agent returns this response, so the code that reads the keys does not expect it.
	const agent = createHttpServer(({ url = "" }, response) => {
		if (url.startsWith("/v1/kv/")) response.setHeader("x-consul-index", "1").end("[{}]");
	});

	await once(agent.listen(0, host), "listening");
	onTestFinished(() => {
		agent.close().closeAllConnections();
		dir.remove();
	});

	const address = `${host}:${(agent.address() as AddressInfo).port}`;
	const balancer = await startBalancer({ host, agent: address, dataDir: dir.path, startsWith: null });
	expect((await balancer.exited).code).toBeGreaterThan(0);
	expect(balancer.output()).toMatch(/ERROR.*balancer has failed/);
});
