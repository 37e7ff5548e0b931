import { readFileSync } from "node:fs";
import { createServer, get, type Server } from "node:http";
import { afterAll, beforeAll, expect, test } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { background, eventually } from "../support/programs.ts";
import { useDir } from "../template/directory.ts";

const network = newNetwork();

/**
 * Tests that nginx sees more than the three instances that a UDP answer contains, because it retries over TCP if the
 * answer is marked as truncated.
 */
const { path, file } = useDir();
const instances = [`${network}.11`, `${network}.12`, `${network}.13`, `${network}.14`, `${network}.15`];
const site = `${network}.2`;
const page = readFileSync("examples/nginx-zone/README.md", "utf8");
const option = /`(dns_config \{.*?\})`/.exec(page)?.[1] ?? "";

let agent: DevAgent;
const servers: Server[] = [];
beforeAll(async () => {
	agent = await startDevAgent(discoWords, `${network}.1`, ["-hcl", option]);
	for (const address of instances) {
		await agent.client.catalog.register({
			Node: address,
			Address: address,
			Service: { ID: address, Service: "shop", Port: 9001 },
		});
		const server = createServer((_request, response) => response.end(address));
		await new Promise<void>((resolve) => server.listen(9001, address, resolve));
		servers.push(server);
	}
});
afterAll(async () => {
	for (const server of servers) server.close();
	await agent?.stop();
});

const ask = () =>
	new Promise<string>((resolve, reject) => {
		get({ host: site, port: 8080, agent: false }, (response) => {
			let text = "";
			response.on("data", (chunk: Buffer) => {
				text += chunk.toString();
			});
			response.on("end", () => resolve(text));
		}).on("error", reject);
	});

test("nginx sees all of five instances with the option of examples/nginx-zone", async () => {
	expect(option).toContain("enable_truncate");
	const recipe = readFileSync("examples/nginx-zone/variable.conf", "utf8")
		.replace("127.0.0.1:8600", `${network}.1:8600`)
		.replace("127.0.0.1:8080", `${site}:8080`)
		// The first answer must be sufficient.
		.replace("valid=1s", "valid=1h");
	const dirs = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${path(name)};`);

	file(
		"nginx.conf",
		`daemon off; pid ${path("pid")}; error_log stderr warn; worker_processes 1; events { }
		http { access_log off; ${dirs.join(" ")} ${recipe} }`,
	);

	const nginx = background("nginx", ["-c", path("nginx.conf")]);
	try {
		await eventually("an answer", async () => instances.includes(await ask()));
		const seen = new Set<string>();
		for (let count = 0; count < 100; count++) seen.add(await ask());
		expect([...seen].sort()).toEqual(instances);
	} finally {
		await nginx.stop();
	}
});
