import { existsSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { type Balancer, createBalancer, routeHaproxies, startUpstreams, type Upstreams } from "../support/balancer.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { useDir } from "./directory.ts";

/**
 * Tests the `haproxy` block with several versions of HAProxy. If a version rejects a command, the rest must still work.
 */
const network = newNetwork();
const host = `${network}.2`;
const upstreamHost = `${network}.4`;
const bind = `${network}.3:8080`;
const http = `${network}.3:9480`;
const { path, file, daemon } = useDir();

let agent: DevAgent;
let upstreams: Upstreams;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, host);
	upstreams = await startUpstreams(upstreamHost, 4);
});
afterAll(async () => {
	await upstreams?.close();
	await agent?.stop();
});

interface Entry {
	readonly id?: string;
	readonly port: number;
	readonly address?: string;
	readonly weight?: number;
	readonly service?: string;
	readonly tags?: readonly string[];
}

const register = (node: string, { id = "api", port, address = upstreamHost, weight = 1, service, tags }: Entry) =>
	agent.client.catalog.register({
		Node: node,
		Address: upstreamHost,
		Service: {
			...{ ID: id, Service: service ?? "api", Address: address, Port: port, Tags: tags ?? [] },
			Weights: { Passing: weight, Warning: 1 },
		},
	});
/** Switches maintenance on or off like `disco maint`, for a node without an agent. */
const maintenance = (Node: string, isOn: boolean) => {
	const check = { Node, CheckID: "_service_maintenance:api" };
	if (!isOn) return agent.client.catalog.deregister(check);
	const Check = { ...check, Name: "Service Maintenance Mode", ServiceID: "api", Status: "critical" as const };
	return agent.client.catalog.register({ Node, Address: upstreamHost, Check });
};

describe.each(routeHaproxies())("%s", (program) => {
	const open: Balancer[] = [];
	afterEach(async () => {
		await Promise.all(open.splice(0).map((balancer) => balancer.kill()));
		for (const { Node } of (await agent.client.catalog.nodes()).value) {
			if (Node.startsWith("n")) await agent.client.catalog.deregister({ Node });
		}
	});

	async function started(block: string, balance?: string, servers = '{{ haproxyServers "api" }}') {
		const balancer = createBalancer(path(""), bind, { program, ...(balance === undefined ? {} : { balance }) });
		open.push(balancer);
		file("haproxy.ctmpl", balancer.template(servers));
		file(
			"template.hcl",
			`consul { address = "${agent.address}" }
			template { source = "${path("haproxy.ctmpl")}" destination = "${balancer.file}" }
			haproxy { socket = "${balancer.socket}" config = "${balancer.file}" reload = "${balancer.reloadCommand}" poll = "100ms"
				backend "api" { ${block} } }`,
		);

		const renderer = daemon("-config", path("template.hcl"), "-http", http, "-log-level", "info");
		await eventually("the file and its command", () => {
			if (renderer.child.exitCode !== null) throw new Error(renderer.output());
			return existsSync(balancer.file) && balancer.reloads() === 1;
		});

		await balancer.start();
		return { balancer, renderer };
	}

	/** Waits until exactly these servers accept requests and disco-template reports no error. */
	const waitForServers = (balancer: Balancer, ports: readonly number[]) =>
		eventually(`requests go to ${ports.join()}`, async () => {
			expect(await balancer.ready()).toEqual(ports.map((port) => `${upstreamHost}:${port}`).sort());
			const ready = await fetch(`http://${http}/ready`);
			expect([ready.status, await ready.text()]).toEqual([200, expect.anything()]);
			return true;
		});

	/** Waits for the file, which is written a moment after the commands to the socket. */
	const waitForFile = (balancer: Balancer, lines: readonly string[]) =>
		eventually("the file has the servers", () => {
			expect(balancer.serversInFile()).toEqual(lines);
			return true;
		});

	test("backends that the template declares change their servers without a reload, and end with their service", async () => {
		const [one = 0, two = 0, three = 0] = upstreams.ports;
		const declared = `{{ haproxyServers "api" }}
{{ range services | entriesFor "haproxy" }}{{ if regexMatch "^shop" .Name }}backend {{ .SafeName }}
	balance roundrobin
{{ haproxyServers (print .SafeName "=" .Name) }}
{{ end }}{{ end }}`;
		const runs = (backend: string, ports: readonly number[]) =>
			eventually(`${backend} has ${ports.join()}`, async () => {
				expect(await balancer.ready(backend)).toEqual(ports.map((port) => `${upstreamHost}:${port}`).sort());
				return (await fetch(`http://${http}/ready`)).ok;
			});
		await register("n1", { port: one, service: "shop" });
		const { balancer, renderer } = await started("", undefined, declared);
		await runs("shop", [one]);
		await register("n2", { port: two, service: "shop" });
		await runs("shop", [one, two]);
		await agent.client.catalog.deregister({ Node: "n1" });
		await runs("shop", [two]);
		expect(balancer.reloads()).toBe(1);

		await register("n3", { port: three, service: "shop.a=b@c" });
		await runs("shop.a_b_c", [three]);
		await eventually("the end of the reload", () => !existsSync(path(".haproxy.cfg.pending")));
		const reloads = balancer.reloads();
		await renderer.stop("SIGKILL");
		await register("n1", { port: one, service: "shop" });
		daemon("-config", path("template.hcl"), "-http", http);
		await runs("shop", [one, two]);
		expect(balancer.reloads()).toBe(reloads);

		await agent.client.catalog.deregister({ Node: "n3" });
		await eventually("the backend is gone", async () => (await balancer.ask("show backend")).trim().endsWith("\nshop"));
		await runs("shop", [one, two]);
	});

	test.each(["source", "static-rr", "uri"])(
		"with balance %s servers return from draining and from another weight, and are removed when they are deregistered",
		async (balance) => {
			const [one = 0, two = 0, three = 0] = upstreams.ports;
			await register("n1", { port: one });
			await register("n2", { port: two });

			const { balancer } = await started('server_line = "check inter 2s"', balance);
			await waitForServers(balancer, [one, two]);
			await maintenance("n2", true);
			await waitForServers(balancer, [one]);
			await waitForFile(balancer, await balancer.servers());

			// The new process starts from the file, in which a draining server has weight 0, and rejects all other weights.
			await balancer.kill();
			await balancer.start();

			const before = balancer.reloads();
			await maintenance("n2", false);
			await waitForServers(balancer, [one, two]);
			expect(balancer.reloads()).toBe(before + 1);

			await register("n1", { port: one, weight: 7 });
			await register("n3", { port: three });
			await agent.client.catalog.deregister({ Node: "n2" });
			await waitForServers(balancer, [one, three]);
			await eventually("the weight", async () => (await balancer.servers()).some((line) => line.endsWith(" ready 7")));
			expect(balancer.reloads()).toBeLessThanOrEqual(before + 3);

			await waitForFile(balancer, await balancer.servers());
		},
	);

	test("agents of added servers are asked, with the words that server_line quotes", async () => {
		const asked: string[] = [];
		const checkAgent: Server = createServer((socket) => {
			socket.on("error", () => undefined);
			socket.once("data", (data) => {
				asked.push(data.toString());
				socket.end("up 50%\n");
			});
		});

		await new Promise<void>((resolve) => checkAgent.listen(0, upstreamHost, resolve));
		try {
			const { port } = checkAgent.address() as { port: number };
			const { balancer } = await started(
				`server_line = "check inter 2s agent-check agent-port ${port} agent-inter 100ms agent-send '{name} \\"is\\" well?'"`,
			);
			const [one = 0, two = 0] = upstreams.ports;
			await register("n1", { id: "first", port: one });
			await waitForServers(balancer, [one]);
			await eventually("the agent is asked", () => asked.includes('first "is" well?'));
			await eventually("half of its weight", async () => (await balancer.servers())[0]?.endsWith(" ready 5") === true);
			await register("n2", { id: "second", port: two });
			await agent.client.catalog.deregister({ Node: "n1" });
			await waitForServers(balancer, [two]);
			asked.length = 0;
			// HAProxy must report the same state after starting from the file.
			await balancer.kill();
			await balancer.start();
			await eventually("the agent is asked", () => asked.includes('second "is" well?'));
			expect(balancer.reloads()).toBe(1);
		} finally {
			await new Promise((resolve) => checkAgent.close(resolve));
		}
	});

	test("servers that users have added to the same backend stay, whatever the names of the instances are", async () => {
		const [one = 0, two = 0, sorry = 0] = upstreams.ports;
		await register("n1", { id: "web", port: one });
		const written = `	server sorry ${upstreamHost}:${sorry} backup\n{{ haproxyServers "api" }}`;
		const { balancer } = await started('server_line = "check inter 2s"', undefined, written);
		await waitForServers(balancer, [one, sorry]);
		await register("n2", { id: "sorry", port: two });
		await agent.client.catalog.deregister({ Node: "n1" });
		await waitForServers(balancer, [two, sorry]);
		await waitForFile(balancer, [`sorry_n2 ${upstreamHost}:${two} ready 1`]);
		await agent.client.catalog.deregister({ Node: "n2" });
		await waitForServers(balancer, [sorry]);
		expect(balancer.reloads()).toBe(1);
	});

	test("distinguishes a service with a dot in its name from a tag, also if it is registered later", async () => {
		const [one = 0, two = 0] = upstreams.ports;
		await register("n1", { port: one });
		const { balancer } = await started('service = "shop.api" server_line = "check inter 2s"');
		await register("n2", { id: "dotted", service: "shop.api", port: two });
		await waitForServers(balancer, [two]);
		await agent.client.catalog.deregister({ Node: "n2" });
		await register("n1", { port: one, tags: ["shop"] });
		await waitForServers(balancer, [one]);
	});

	test("leaves out only entries that HAProxy cannot represent, and the others keep their names", async () => {
		const [one = 0, two = 0, three = 0, four = 0] = upstreams.ports;
		await register("n1", { id: "web", port: one });
		await register("n2", { id: "web", port: two });
		await register("n3", { id: "服务一; show info", port: three });
		await register("n4", { id: "Web", port: four });
		await register("n5", { id: "typo", port: 99_999 });
		await register("n6", {
			id: "line\nserver evil 127.0.0.1:1",
			port: 80,
			address: "10.0.0.1\n\tserver evil 127.0.0.1:1",
		});
		await register("n7", { id: "name", port: 80, address: "no.such.host.invalid" });
		await register("n8", { id: "none", port: 0 });

		const { balancer, renderer } = await started('server_line = "check inter 2s"');
		await waitForServers(balancer, [one, two, three, four]);
		const names = await balancer.servers();
		await waitForFile(balancer, names);

		for (const id of ["typo", "line\\nserver evil 127.0.0.1:1", "name", "none"]) {
			expect(renderer.output().split(`service "${id}" on node`)).toHaveLength(2);
		}

		// The names do not change if the instances arrive in a different order.
		await renderer.stop("SIGKILL");
		await agent.client.catalog.deregister({ Node: "n3" });
		daemon("-config", path("template.hcl"), "-http", http);
		await waitForServers(balancer, [one, two, four]);
		await register("n3", { id: "服务一; show info", port: three });
		await waitForServers(balancer, [one, two, three, four]);

		expect(await balancer.servers()).toEqual(names);
		expect(balancer.reloads()).toBe(1);
	});
});
