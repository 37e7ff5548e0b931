import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { Agent, get } from "node:http";
import { get as getSecurely, Agent as SecureAgent } from "node:https";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { newPortProblem } from "../../balancer/proxy/new-ports.ts";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { listeningFailure } from "../../lib/node/listening-failure.ts";
import { parseBoundPorts } from "../../template/haproxy/index.ts";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { eventually } from "../support/programs.ts";
import { useSite } from "./site.ts";
import { type Echo, newDir, register, startApplication } from "./support.ts";

describe.each(routeHaproxies())("HAProxy %s", (program) => {
	const partials = newDir();
	afterAll(partials.remove);
	const site = useSite(`-program=${program}`, `-partials=${partials.path}`);
	const host = "shop.example.com";

	/** Returns functions that each send a request on their own keep-alive connection. */
	function keptConnections(): readonly (() => Promise<unknown>)[] {
		const { httpPort, httpsPort } = site.balancer;
		const options = { host: site.host, localAddress: newHost(), ca: site.certificate.ca, headers: { host } };
		const plain = { ...options, port: httpPort, agent: new Agent({ keepAlive: true }) };
		const secure = { ...options, port: httpsPort, agent: new SecureAgent({ keepAlive: true }) };
		onTestFinished(() => {
			for (const each of [plain.agent, secure.agent]) each.destroy();
		});

		return [
			async () => json((await once(get(plain), "response"))[0]),
			async () => json((await once(getSecurely(secure), "response"))[0]),
		];
	}

	test("a connection from before a reload reaches the current instance, which gets the same request", async () => {
		const { agent, balancer, shop } = site;
		const labels = { route: `${host},http://${host}` };
		const moved = await startApplication(site.host, "moved");
		onTestFinished(moved.close);
		await register(agent.client, "shop", shop, labels);
		for (const scheme of ["http", "https"]) await balancer.until(`${scheme}://${host}/`, "shop");
		const requests = keptConnections();
		const before = (await Promise.all(requests.map((request) => request()))) as Echo[];

		await register(agent.client, "packed", shop, { route: "http://packed.example.com", route_compress: "true" });
		await balancer.report("http://packed.example.com", "packed", ({ State }) => State === "ok");
		await register(agent.client, "shop", moved, labels);
		for (const scheme of ["http", "https"]) await balancer.until(`${scheme}://${host}/`, "moved");

		const after = await Promise.all(requests.map((request) => request()));
		expect(after).toEqual(before.map((echo) => ({ ...echo, instance: "moved" })));
	});

	test("a connection from before a reload does not skip the rules of a partial that chooses a backend", async () => {
		const { agent, balancer, shop } = site;
		const refusal = 'http-request return status 403 content-type application/json string "403" if has_shop';
		const lines = [`acl has_shop hdr(host) ${host}`, refusal, "use_backend unknown if has_shop"];
		writeFileSync(join(partials.path, "frontend.tpl"), lines.join("\n"));
		await balancer.until(`http://${host}/`, 403, { headers: { host } });
		await balancer.oldWorkersEnded();
		const requests = keptConnections();
		await Promise.all(requests.map((request) => request()));

		await register(agent.client, "next", shop, { route: "http://next.example.com", route_compress: "true" });
		await balancer.report("http://next.example.com", "next", ({ State }) => State === "ok");
		expect(await Promise.all(requests.map((request) => request()))).toEqual([403, 403]);
	});

	test("a file with a port that is in use is not tried until the port is free", async () => {
		const other = await startApplication(site.host, "other");
		const problems = async () => (await site.balancer.status()).Balancer?.Problems;
		writeFileSync(join(partials.path, "frontend.tpl"), `bind ${site.host}:${other.Port}\n`);
		await expect
			.poll(problems)
			.toEqual([expect.stringContaining(`another program is using the new port ${other.Port}`)]);
		expect(site.balancer.output()).not.toContain("cannot bind");

		await other.close();
		await expect.poll(problems).toEqual([]);
		expect((await fetch(`http://${site.host}:${other.Port}/`)).status).toBe(404);
	});

	test("a port that HAProxy has from a newer file than expected is not taken for another program's", async () => {
		const path = join(site.dir, "data/run/haproxy.sock");
		const proxy = {
			ask: (command: string) => nodeHaproxyClient.ask({ path }, command, 10_000),
			knowsBackend: () => undefined,
		};
		const problem = (frontend: string) =>
			newPortProblem(
				parseBoundPorts(`frontend ${frontend}\nbind ${site.host}:${site.balancer.httpPort}`),
				new Map(),
				proxy,
				{ listeningFailure },
			);

		await expect.poll(() => problem("web")).toBeUndefined();
		expect(await problem("other")).toContain("another program");
	});

	test("a file that cannot be updated is not loaded, because other containers may have its addresses", async () => {
		const { agent, balancer, shop } = site;
		const [needed, file] = [join(site.dir, "data/bans.map"), join(site.dir, "data/run/haproxy.cfg")];
		const problems = async () => (await balancer.status()).Balancer?.Problems;
		const labels = { route: "http://full.example.com", route_compress: "true" };

		renameSync(needed, `${needed}.away`);
		await register(agent.client, "full", shop, labels);
		await expect.poll(problems).toEqual([expect.stringContaining("rejected its new configuration")]);

		// No temporary file can be named after this one. As on a nearly full disk, smaller files can still be written.
		const unwritable = join(site.dir, "x".repeat(255));
		copyFileSync(file, unwritable);
		let weight = 1;
		await eventually("a write fails", async () => {
			// A write that has already begun replaces the link.
			symlinkSync(unwritable, `${file}.link`);
			renameSync(`${file}.link`, file);
			await register(agent.client, "full", shop, { ...labels, route_weight: String((weight++ % 100) + 1) });
			return balancer.output().includes(`cannot write ${file}`);
		});

		renameSync(`${needed}.away`, needed);
		await expect.poll(problems).toEqual([expect.stringContaining(`cannot write ${file}`)]);

		renameSync(unwritable, file);
		await balancer.until("http://full.example.com/", "shop");
		await expect.poll(problems).toEqual([]);
	});

	test("a refused reload is reported and retried without a new change, and the listeners stay open", async () => {
		const { agent, balancer, shop } = site;
		const needed = join(site.dir, "data/bans.map");
		const codes = async () => (await balancer.status()).Balancer?.Causes?.map(({ Code }) => Code);
		const listeners = () =>
			`${execFileSync("ss", ["-Hltne", "src", `${site.host}:${balancer.httpPort}`])}`.match(/ino:\d+/g);
		const before = listeners();
		expect(before).toHaveLength(1);

		renameSync(needed, `${needed}.away`);
		await register(agent.client, "late", shop, { route: "http://late.example.com", route_compress: "true" });
		await expect.poll(codes).toEqual(["reload-failed"]);
		renameSync(`${needed}.away`, needed);

		await balancer.until("http://late.example.com/", "shop");
		await expect.poll(codes).toEqual([]);
		expect(listeners()).toEqual(before);
	});
});
