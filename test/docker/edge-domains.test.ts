import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it, onTestFailed } from "vitest";
import type { Domain } from "../../protocol/api/index.ts";
import { logEvents } from "../../protocol/tools/log-events.ts";
import { readBlocks } from "../documents/pages.ts";
import { newDir } from "../routes/support.ts";
import { type Pebble, startPebble } from "../support/pebble.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

// Follows the recipe for customers' domains, with Pebble as the CA. No other program uses these ports in the engine's
// network namespace.

const shop = "shop.customer.example";
const machine = edgeMachine();
const dir = newDir();
let pebble: Pebble | undefined;
afterAll(async () => {
	await machine.remove("edge-web-1", "edge-web-2");
	await pebble?.stop();
	dir.remove();
});

const block = (heading: string, at = 0) =>
	readBlocks("docs/recipes/customer-domains.md", "bash", heading)[at] ?? "false";
const follow = (heading: string) => succeed("bash", ["-ec", block(heading)]);
const reloads = async () => (await machine.logs()).split(logEvents.haproxyReloaded).length;
const isHealthy = async () => (await outcome("docker", ["exec", "disco", "disco", "status"])).exitCode === 0;

it("a customer's domain is pending until its DNS leads here, and then follows its service", async () => {
	onTestFailed(async () => console.error(await machine.logs()));
	chmodSync(dir.path, 0o755);
	pebble = await startPebble({ host: "127.0.0.1", dir: dir.path, httpPort: 80 });
	const root = join(dir.path, "root.pem");
	writeFileSync(root, pebble.root);
	await pebble.resolve("app.example.com", "127.0.0.1");

	const variables = {
		...pebble.env,
		DISCO_ACME_EMAIL: "me@example.com",
		DISCO_ACME_DIRECTORY: pebble.directory,
		DISCO_ACME_CA_FILE: pebble.caFile,
	};
	const options = Object.entries(variables).map(([name, value]) => `--env=${name}=${value}`);
	await machine.start([], [...machine.socketOptions, `--volume=${dir.path}:${dir.path}:ro`, ...options]);

	const labels = ["NAME=web", "ROUTE=app.example.com", "ROUTE_2=app.example.com/admin", "ROUTE_2_ALLOW=198.51.100.7"];
	const startWeb = (name: string) => machine.run(name, ...labels.map((label) => `--env=SERVICE_5000_${label}`));
	const first = await startWeb("edge-web-1");
	await machine.answers("app.example.com", first, root);
	await eventually("a healthy status", isHealthy, 60_000);
	const reloadsBefore = await reloads();

	await follow("Set it up");
	const check = () => outcome("bash", ["-c", block("Check it")]);
	await eventually("the missing record", async () => /pending +has no address/.test((await check()).stdout), 60_000);
	expect([await isHealthy(), pebble.counts().orders]).toEqual([true, 1]);

	await pebble.resolve(shop, "127.0.0.1");
	await machine.answers(shop, first, root);
	await eventually("the state ok", async () => (await check()).exitCode === 0, 60_000);
	expect([await reloads(), pebble.counts().orders]).toEqual([reloadsBefore, 2]);

	const [, TOKEN = ""] = /SecretID: +(\S+)/.exec(await follow("Let your application add domains")) ?? [];
	const responses = await succeed("bash", ["-ec", block("Let your application add domains", 1)], {
		env: { TOKEN },
	});
	const listed = JSON.parse(responses.slice(responses.indexOf("["))) as readonly Domain[];
	expect(listed).toEqual([{ Name: shop, Service: "web", State: "ok", Problem: "" }]);

	const statusOf = (url: string) => {
		const resolved = [80, 443].flatMap((port) => ["--resolve", `${shop}:${port}:127.0.0.1`]);
		return succeed("curl", ["-sS", "-o", "/dev/null", "-w", "%{http_code}", "--cacert", root, ...resolved, url]);
	};
	expect(await statusOf(`https://${shop}/admin`)).toBe("403");

	await machine.docker("rm", "-f", "edge-web-1");
	await machine.answers(shop, await startWeb("edge-web-2"), root);

	await follow("Remove the domain");
	await eventually("no route", async () => (await statusOf(`http://${shop}/`)) === "404");
}, 400_000);
